// Builds ui/built/ from ui/src/. The output is reproducible across machines. Run it through ui/build.
import { build } from 'esbuild';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync, cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

// The limit for all compressed files together. The daemon embeds them, and phones download them.
const maxBytes = 250_000;
const check = process.argv.includes('--check');
const out = check ? mkdtempSync(join(tmpdir(), 'panal-ui-')) : 'built';

/**
 * The Content Security Policy forbids inline styles, but xterm writes some. This plugin renames its <style> elements to
 * <panal-sheet> (see src/terminal/sheet.ts) and routes its style attributes through the CSSOM.
 */
const styleWithoutInline = {
  name: 'style-without-inline',
  setup(builder) {
    builder.onLoad({ filter: /@xterm[/\\]xterm[/\\]lib[/\\]xterm\.mjs$/ }, ({ path }) => {
      let text = readFileSync(path, 'utf8');
      const replace = (from, to, expected) => {
        const found = text.split(from).length - 1;
        if (found !== expected) throw new Error(`expected ${expected} occurrences of ${from} in xterm, found ${found}: update the patch in ui/bundle.mjs`);
        text = text.replaceAll(from, to);
      };
      replace('createElement("style")', 'createElement("panal-sheet")', 3);
      replace('setAttribute("style",`${t.getAttribute("style")||""}${e};`)', 'style.cssText+=`${e};`', 1);
      return { contents: text, loader: 'js' };
    });
  },
};

function licenses() {
  const notices = ['preact', '@preact/signals', '@preact/signals-core', '@xterm/xterm', '@xterm/addon-fit'].map((name) => {
    const directory = join('node_modules', name);
    const file = readdirSync(directory).find((f) => /^licen[sc]e/i.test(f));
    return `${name}\n\n${readFileSync(join(directory, file), 'utf8').trim()}\n`;
  });
  return `The web UI contains these libraries.\n\n${notices.join('\n\n')}`;
}

rmSync(out, { recursive: true, force: true });
await build({
  entryPoints: { app: 'src/main.tsx', terminal: 'src/terminal/terminal.ts' },
  outdir: out,
  bundle: true,
  splitting: true,
  chunkNames: '[name]',
  format: 'esm',
  target: ['chrome123', 'firefox121', 'safari17.5'], // The theme requires light-dark().
  jsx: 'automatic',
  jsxImportSource: 'preact',
  minify: true,
  charset: 'ascii',
  legalComments: 'none', // They are collected in licenses.txt.
  plugins: [styleWithoutInline],
  logLevel: 'warning',
});
for (const name of ['index.html', 'icon.svg']) cpSync(join('src', name), join(out, name));
writeFileSync(join(out, 'licenses.txt'), licenses());

const files = readdirSync(out).sort();
let bytes = 0;
for (const name of files) {
  const size = gzipSync(readFileSync(join(out, name)), { level: 9 }).length;
  bytes += size;
  if (!check) console.log(`${(size / 1000).toFixed(1).padStart(7)} KB  ${name}`);
}
console.log(`${(bytes / 1000).toFixed(1).padStart(7)} KB compressed (limit ${maxBytes / 1000} KB)`);
if (bytes > maxBytes) throw new Error('the web UI exceeds its size limit');

if (check) {
  const isCurrent = (name) => existsSync(join('built', name)) && readFileSync(join('built', name)).equals(readFileSync(join(out, name)));
  const stale = [...new Set([...files, ...readdirSync('built')])].filter((name) => !files.includes(name) || !isCurrent(name));
  rmSync(out, { recursive: true });
  if (stale.length) {
    console.error(`ui/built/ is out of date: ${stale.join(', ')}. Run ui/build and commit the result.`);
    process.exit(1);
  }
  console.log('ui/built/ is up to date');
}
