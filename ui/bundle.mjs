// Builds ui/built/ from ui/src/. The output is reproducible across machines. Run it through ui/build.
import { build } from 'esbuild';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync, cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

// Limits on compressed sizes: for what a browser needs to show the first page, and for all files, which the programs embed.
const maxFirstPageBytes = 150_000;
const maxBytes = 400_000;
const firstPage = ['app.css', 'app.js', 'icon.svg', 'index.html'];
const onDemand = { terminal: 'src/terminal/terminal.ts', editor: 'src/projects/editor.ts', plot: 'src/history/plot.ts' };
const check = process.argv.includes('--check');
const out = check ? mkdtempSync(join(tmpdir(), 'panal-ui-')) : 'built';

/** Loads a library with replacements, each of which must occur as often as expected. */
function patch(builder, filter, ...replacements) {
  builder.onLoad({ filter }, ({ path }) => {
    let text = readFileSync(path, 'utf8');
    for (const [from, to, expected] of replacements) {
      const found = text.split(from).length - 1;
      if (found !== expected) throw new Error(`expected ${expected} occurrences of ${from} in ${path}, found ${found}: update the patch in ui/bundle.mjs`);
      text = text.replaceAll(from, to);
    }
    return { contents: text, loader: 'js' };
  });
}

/**
 * The Content Security Policy forbids inline styles, but xterm and CodeMirror write some. This plugin renames xterm's
 * <style> elements to <panal-sheet> (see src/terminal/sheet.ts), and routes its style attributes through the CSSOM.
 * CodeMirror gets the constructed style sheet that it would use in a shadow root.
 */
const styleWithoutInline = {
  name: 'style-without-inline',
  setup(builder) {
    patch(
      builder, /@xterm[/\\]xterm[/\\]lib[/\\]xterm\.mjs$/,
      ['createElement("style")', 'createElement("panal-sheet")', 3],
      ['setAttribute("style",`${t.getAttribute("style")||""}${e};`)', 'style.cssText+=`${e};`', 1],
    );
    patch(builder, /style-mod[/\\]src[/\\]style-mod\.js$/, ['!root.head && root.adoptedStyleSheets', 'root.adoptedStyleSheets', 1]);
  },
};

function licenses(inputs) {
  const packages = new Set(inputs.flatMap((path) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []));
  const notices = [...packages].sort().map((name) => {
    const directory = join('node_modules', name);
    const file = readdirSync(directory).find((f) => /^licen[sc]e/i.test(f));
    return `${name}\n\n${readFileSync(join(directory, file), 'utf8').trim()}\n`;
  });
  return `The web UI contains these libraries.\n\n${notices.join('\n\n')}`;
}

rmSync(out, { recursive: true, force: true });
const { metafile } = await build({
  entryPoints: { app: 'src/main.tsx', ...onDemand },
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
  metafile: true,
  logLevel: 'warning',
});
for (const name of ['index.html', 'icon.svg']) cpSync(join('src', name), join(out, name));
writeFileSync(join(out, 'licenses.txt'), licenses(Object.keys(metafile.inputs)));

const files = readdirSync(out).sort();
// The read-only view serves only the files of the first page, so these must need no shared chunk.
const chunk = files.find((name) => !firstPage.includes(name) && name !== 'licenses.txt' && !(name.replace(/\.js$/, '') in onDemand));
if (chunk) throw new Error(`${chunk} is code that the application shares with a bundle that is loaded on demand`);
let bytes = 0;
let firstPageBytes = 0;
for (const name of files) {
  const size = gzipSync(readFileSync(join(out, name)), { level: 9 }).length;
  bytes += size;
  if (firstPage.includes(name)) firstPageBytes += size;
  if (!check) console.log(`${(size / 1000).toFixed(1).padStart(7)} KB  ${name}`);
}
console.log(`${(bytes / 1000).toFixed(1).padStart(7)} KB compressed (limit ${maxBytes / 1000} KB), ${(firstPageBytes / 1000).toFixed(1)} KB of it for the first page (limit ${maxFirstPageBytes / 1000} KB)`);
if (bytes > maxBytes || firstPageBytes > maxFirstPageBytes) throw new Error('the web UI exceeds its size limit');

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
