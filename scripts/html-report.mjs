// A bundler plugin that exposes src/report-viewer to the CLI: the static renderer, plus the browser
// script and style sheet as strings.
import { fileURLToPath } from 'node:url';
import { build } from 'vite';

const ID = 'virtual:html-report';
const LICENSES = 'licenses.md';
const root = fileURLToPath(new URL('..', import.meta.url));
const source = `${root}src/report-viewer/`;

export function htmlReport() {
  return {
    name: 'html-report',
    resolveId: (id) => (id === ID ? `\0${ID}` : undefined),
    load: async (id) => (id === `\0${ID}` ? moduleText(await bundle()) : undefined),
  };
}

async function bundle() {
  const { output } = await build({
    root,
    configFile: false,
    logLevel: 'error',
    build: {
      write: false,
      // The oldest supported browsers. The viewer requires DecompressionStream.
      target: ['chrome111', 'firefox114', 'safari16.4'],
      modulePreload: false,
      cssCodeSplit: false,
      license: { fileName: LICENSES },
      rolldownOptions: { input: `${source}app/main.tsx`, output: { format: 'iife' } },
    },
  });
  const [script] = output.filter(({ type }) => type === 'chunk');
  const style = output.find(({ fileName }) => fileName.endsWith('.css'));
  const licenses = output.find(({ fileName }) => fileName === LICENSES);
  return {
    script: `${notice(String(licenses?.source))}${script.code.trim()}`,
    style: String(style?.source ?? '').trim(),
  };
}

/** Reports get redistributed, so they must include the licences of the bundled libraries. */
function notice(licenses) {
  if (!licenses.includes('Permission is hereby granted')) throw new Error('found no licence text');
  return `/*!\n${licenses.trim().replaceAll('*/', '* /').replaceAll('</', '< /')}\n*/\n`;
}

function moduleText(texts) {
  const lines = Object.entries(texts).map(([name, text]) => {
    return `export const ${name} = ${JSON.stringify(text)};`;
  });
  return [`export { renderPage } from '${source}parts/render-page.tsx';`, ...lines].join('\n');
}
