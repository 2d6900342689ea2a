import { defaultJobs } from '../../basics/default-jobs.js';
import { serve } from '../../remote/agent/serve.js';
import { encodeGreeting } from '../../remote/transport/frames.js';
import type { CommandSpec } from '../command.js';
import { buildVersion } from '../../disk/package-files.js';
import { InvalidInputError } from '../../errors.js';

async function findProcedure(name: string) {
  return (await import('../../operations/hosts/procedures.js')).procedureNamed(name);
}

export const agentCommand: CommandSpec = {
  summary: 'answer a controller on another host (internal)',
  description:
    'Answers requests on standard input and output. Other commands run it on the host of ' +
    'a HOST:PATH target, and on the "hosts" of a cluster file. Do not run it yourself.',
  options: {},
  examples: ['$ ssh root@n1 malachi agent    # run by the controller for {"ssh": "root@n1"}'],
  exitCodes: {
    0: 'the requests were answered',
    2: 'the input is not a request from the same version of malachi',
    3: 'the controller stopped responding',
  },
  run: async ({ disk, output, onInterrupt }) => {
    const { stdin: input } = process;
    const version = buildVersion(disk);
    if (input.isTTY) {
      // A controller recognizes the terminal by the altered greeting.
      await output.result(encodeGreeting(version));
      throw new InvalidInputError('agent: expected a request from malachi, found a terminal');
    }
    try {
      const jobs = defaultJobs();
      const end = await serve({ disk, version, jobs, onInterrupt, findProcedure, input, output });
      // A normal exit would wait for stdout to drain.
      if (end === 'silent') process.exit(3);
      return 0;
    } finally {
      input.destroy();
    }
  },
};
