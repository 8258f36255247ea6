// Makes ui/built/ of ui/src/: the same bytes from the same sources, on every machine. Called by ui/build.
import { build } from 'esbuild';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync, cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

// The daemon carries the page, and phones fetch it: everything together stays below this, packed.
const mostBytes = 250_000;
const check = process.argv.includes('--check');
const out = check ? mkdtempSync(join(tmpdir(), 'panal-ui-')) : 'built';

/**
 * The content policy allows no inline style, and xterm writes some: its <style> elements become <panal-sheet>, which
 * src/terminal/sheet.ts turns into constructed style sheets, and its style attributes go through the CSSOM.
 */
const styleWithoutInline = {
  name: 'style-without-inline',
  setup(building) {
    building.onLoad({ filter: /@xterm[/\\]xterm[/\\]lib[/\\]xterm\.mjs$/ }, ({ path }) => {
      let text = readFileSync(path, 'utf8');
      const replace = (from, to, times) => {
        const found = text.split(from).length - 1;
        if (found !== times) throw new Error(`expected ${times} occurrences of ${from} in xterm, found ${found}: update the patch in ui/bundle.mjs`);
        text = text.replaceAll(from, to);
      };
      replace('createElement("style")', 'createElement("panal-sheet")', 3);
      replace('setAttribute("style",`${t.getAttribute("style")||""}${e};`)', 'style.cssText+=`${e};`', 1);
      return { contents: text, loader: 'js' };
    });
  },
};

function licenses() {
  const parts = ['preact', '@preact/signals', '@preact/signals-core', '@xterm/xterm', '@xterm/addon-fit'].map((name) => {
    const folder = join('node_modules', name);
    const file = readdirSync(folder).find((f) => /^licen[sc]e/i.test(f));
    return `${name}\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`;
  });
  return `The page contains these libraries.\n\n${parts.join('\n\n')}`;
}

rmSync(out, { recursive: true, force: true });
await build({
  entryPoints: { app: 'src/main.tsx', terminal: 'src/terminal/terminal.ts' },
  outdir: out,
  bundle: true,
  splitting: true,
  chunkNames: '[name]',
  format: 'esm',
  target: ['chrome123', 'firefox121', 'safari17.5'], // light-dark() and what else the look relies on
  jsx: 'automatic',
  jsxImportSource: 'preact',
  minify: true,
  charset: 'ascii',
  legalComments: 'none', // they stand in licenses.txt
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
console.log(`${(bytes / 1000).toFixed(1).padStart(7)} KB compressed (limit ${mostBytes / 1000} KB)`);
if (bytes > mostBytes) throw new Error('the web UI exceeds its size limit');

if (check) {
  const same = (name) => existsSync(join('built', name)) && readFileSync(join('built', name)).equals(readFileSync(join(out, name)));
  const wrong = [...new Set([...files, ...readdirSync('built')])].filter((name) => !files.includes(name) || !same(name));
  rmSync(out, { recursive: true });
  if (wrong.length) {
    console.error(`ui/built/ is out of date: ${wrong.join(', ')}. Run ui/build and commit the result.`);
    process.exit(1);
  }
  console.log('ui/built/ is up to date');
}
