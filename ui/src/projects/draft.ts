// A user's unsent edits of a project's files and variables, and the request that they become.
import type { Edit, Source, SourceFile } from './project_api';

export interface Draft {
  /** The edited and the new files. */
  files: readonly SourceFile[];
  /** An empty value removes a stored variable. */
  variables: Readonly<Record<string, string>>;
}

export const emptyDraft: Draft = { files: [], variables: {} };
export const defaultFileName = 'compose.yaml';

export const isYaml = (name: string): boolean => /\.ya?ml$/.test(name);
const isComposeName = (name: string): boolean => /^(docker-)?compose\.ya?ml$/.test(name);

/** Returns the source's files with the edits, followed by the new files. Without stored files, the Compose file comes first, and starts empty. */
export function filesOf({ Files: stored = [] }: Source, { files }: Draft): SourceFile[] {
  const edited = new Map(files.map((file) => [file.Name, file]));
  const all = [...new Map([...stored.map((file) => [file.Name, file] as const), ...edited]).values()];
  if (stored.length) return all;
  const main = all.find(({ Name }) => isComposeName(Name)) ?? { Name: defaultFileName, Text: '' };
  return [main, ...all.filter((file) => file !== main)];
}

/** An edit keeps the version from which it has started, so that the daemon notices a change in the meantime. */
export function withFiles(source: Source, draft: Draft, added: readonly SourceFile[]): Draft {
  const files = new Map(draft.files.map((file) => [file.Name, file]));
  for (const file of added) {
    const stored = source.Files?.find(({ Name }) => Name === file.Name);
    if (stored && stored.Text === file.Text) files.delete(file.Name);
    else files.set(file.Name, { ...file, Version: (files.get(file.Name) ?? stored)?.Version });
  }
  return { ...draft, files: [...files.values()] };
}

/** Where no file is stored, an uploaded Compose file takes the place of the one in the editor, whatever its name. */
export function withUploads(source: Source, draft: Draft, uploads: readonly SourceFile[]): Draft {
  if (source.Files?.length && !source.Exported) return withFiles(source, draft, uploads);
  const [main] = filesOf(source, draft).filter(({ Name }) => isComposeName(Name));
  const isFirst = uploads.length === 1 && (source.Exported || !main?.Text);
  const compose = uploads.find(({ Name }) => isComposeName(Name) || (isFirst && isYaml(Name)));
  return withFiles(source, draft, uploads.map((file) => (file === compose ? { ...file, Name: main?.Name ?? defaultFileName } : file)));
}

/** A stack stores neither files nor variables, so it needs all of them each time. */
export function editOf(source: Source, draft: Draft): Edit {
  const entries = Object.entries(draft.variables);
  const files = source.Exported ? filesOf(source, draft) : draft.files;
  return {
    Files: files.map(({ Name, Text, Base64, Version }) => ({ Name, Version, ...(Base64 === undefined ? { Text: Text ?? '' } : { Base64 }) })),
    Variables: Object.fromEntries(entries.filter(([, value]) => value)),
    RemovedVariables: entries.filter(([name, value]) => !value && source.Variables?.[name] !== undefined).map(([name]) => name),
  };
}

/** Returns the variables that the Compose files mention, each with its default. They only decide which fields are offered. */
export function mentionedVariables(files: readonly SourceFile[]): Map<string, string> {
  const text = files.filter(({ Name }) => isYaml(Name)).map(({ Text = '' }) => Text.replace(/^\s*#.*/gm, '')).join('\n');
  const found = [...text.matchAll(/\$(?:\$|\{([A-Za-z_]\w*)(?::?-([^}\n]*))?|([A-Za-z_]\w*))/g)];
  // A secret or config can take its content from a variable.
  const sources = [...text.matchAll(/\benvironment: +["']?([A-Za-z_]\w*)/g)].map(([, name = '']) => [name, ''] as const);
  return new Map([...sources, ...found.flatMap(([, braced, fallback = '', name = braced]) => (name ? [[name, fallback] as const] : []))]);
}
