// Uploads files to the current directory of a machine's terminal. An existing file is replaced only after confirmation.
import { useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/client';
import { formatSize } from '../text/sizes';
import type { Lab } from './lab';
import { msg } from './messages';

/** The same limit as in `panal ui`. */
const maxBytes = 100 * 2 ** 20;

interface Outcome {
  file: File;
  text: string;
  /** A file with this name already exists. */
  isConflict?: boolean;
  isBad?: boolean;
}

export interface Uploads {
  upload: (files: Iterable<File>) => void;
  outcomes: readonly Outcome[];
  replace: (outcome: Outcome) => void;
  keep: (outcome: Outcome) => void;
}

export function useUploads(lab: Lab, node: string): Uploads {
  const [currentNode, setCurrentNode] = useState(node);
  const [outcomes, setOutcomes] = useState<readonly Outcome[]>([]);
  if (currentNode !== node) {
    setCurrentNode(node);
    setOutcomes([]);
  }
  const send = async (file: File, replaces: boolean): Promise<Outcome> => {
    if (file.size > maxBytes) return { file, text: msg('fileTooLarge', { file: file.name }), isBad: true };
    try {
      const directory = await lab.upload(node, file, replaces);
      return { file, text: msg('fileIsHere', { file: file.name, size: formatSize(file.size), directory, node }) };
    } catch (error) {
      const isConflict = error instanceof ApiError && error.status === 409;
      if (isConflict) return { file, text: msg('fileIsTaken', { file: file.name }), isConflict };
      return { file, text: error instanceof Error ? error.message : String(error), isBad: true };
    }
  };
  const upload = async (files: readonly File[]) => {
    const done: Outcome[] = [];
    for (const file of files) {
      done.push(await send(file, false));
      setOutcomes([...done]);
    }
  };
  const replace = async (old: Outcome) => {
    const next = await send(old.file, true);
    setOutcomes((all) => all.map((item) => (item === old ? next : item)));
  };
  return {
    upload: (files) => void upload([...files]), // The browser clears the list after the event.
    outcomes,
    replace: (old) => void replace(old),
    keep: (old) => setOutcomes(outcomes.filter((item) => item !== old)),
  };
}

/** Accepts files that are dropped on a terminal. */
export function DropZone({ uploads, children }: { uploads: Uploads; children: preact.ComponentChildren }) {
  const [isOver, setOver] = useState(false);
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    uploads.upload(event.dataTransfer?.files ?? []);
  };
  return (
    <div
      class={`drop-place ${isOver ? 'is-over' : ''}`} data-words={msg('dropFiles')} onDrop={drop}
      onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
    >
      {children}
    </div>
  );
}

export function UploadControls({ uploads: { upload, outcomes, replace, keep } }: { uploads: Uploads }) {
  const input = useRef<HTMLInputElement>(null);
  const choose = () => {
    upload(input.current?.files ?? []);
    if (input.current) input.current.value = '';
  };
  return (
    <div class="uploads">
      <button type="button" class="quiet" data-key="send-files" onClick={() => input.current?.click()}>{msg('sendFiles')}</button>
      <input type="file" multiple hidden ref={input} onChange={choose} />
      <div role="status">
        {outcomes.map((item) => (
          <p key={item.file.name} class={item.isBad ? 'bad' : 'muted'}>
            {item.text}
            {item.isConflict && <button type="button" class="button" onClick={() => replace(item)}>{msg('replaceFile')}</button>}
            {item.isConflict && <button type="button" class="quiet" onClick={() => keep(item)}>{msg('keepFile')}</button>}
          </p>
        ))}
      </div>
    </div>
  );
}
