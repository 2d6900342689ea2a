name: Check Malachi segments
description: Runs the test cases in a directory tree with malachi check. Requires Node 26 or newer on the runner.
inputs:
  cases:
    description: Directory that contains the test cases.
    required: true
  report:
    description: Output path for the JUnit XML report.
    default: segments.xml
runs:
  using: composite
  steps:
    - name: Build malachi if necessary
      shell: bash
      working-directory: ${{ github.action_path }}
      run: test -e dist/build.json || npm run build
    - name: Run the cases
      shell: bash
      env:
        CASES: ${{ inputs.cases }}
        REPORT: ${{ inputs.report }}
      run: node "$GITHUB_ACTION_PATH/bin/malachi.js" check "$CASES" --junit "$REPORT"
