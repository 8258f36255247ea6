// Reads the files and directories that a user has chosen or dropped.
import { base64 } from '../text/base64';
import { defineMessages } from '../text/messages';
import type { SourceFile } from './project_api';

const msg = defineMessages({
  tooMuch: ['The web UI takes at most {n} files with {mb} MB in all. Deploy a larger project with panal deploy, or from Git.', 'La interfaz admite como máximo {n} archivos con {mb} MB en total. Despliega un proyecto mayor con panal deploy, o desde Git.'],
});

const maxFiles = 200;
/** The daemon's limit for the request is 4 MiB, and Base64 adds a third. */
const maxBytes = 3_000_000;

export type Upload = readonly [name: string, file: File];

const tooMuch = () => new Error(msg('tooMuch', { n: maxFiles, mb: maxBytes / 1e6 }));

/** Text that is not UTF-8 is sent as it is, so the daemon decodes it as `panal deploy` would. */
async function read([Name, file]: Upload): Promise<SourceFile> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    if (!bytes.includes(0)) return { Name, Text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    // It is binary.
  }
  return { Name, Base64: base64(bytes) };
}

export async function readUploads(uploads: readonly Upload[]): Promise<SourceFile[]> {
  if (uploads.length > maxFiles || uploads.reduce((sum, [, { size }]) => sum + size, 0) > maxBytes) throw tooMuch();
  return Promise.all(uploads.map(read));
}

async function collect(entry: FileSystemEntry, name: string, out: Upload[]): Promise<void> {
  if (out.length > maxFiles) throw tooMuch();
  if (entry.isFile) return void out.push([name, await new Promise((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject))]);
  if (entry.name === '.git') return undefined;
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  for (;;) {
    const entries = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (!entries.length) return undefined;
    for (const child of entries) await collect(child, name ? `${name}/${child.name}` : child.name, out);
  }
}

export const uploadsOf = (files: FileList | null): Upload[] => [...files ?? []].map((file) => [file.name, file]);

/** A single dropped directory is the project's directory. */
export async function droppedUploads({ items, files }: DataTransfer): Promise<Upload[]> {
  const entries = [...items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!entries.some(({ isDirectory }) => isDirectory)) return uploadsOf(files);
  const out: Upload[] = [];
  for (const entry of entries) await collect(entry, entries.length > 1 ? entry.name : '', out);
  return out;
}
