// Files for a machine: dropped on its terminal or chosen, they land in the folder that the terminal is in. One that is there
// already is replaced only if somebody says so.
import { useRef, useState } from 'preact/hooks';
import { Refusal } from '../api/client';
import { sizeInWords } from '../resources/size';
import type { Lab } from './lab';
import { say } from './messages';

/** As `panal ui` has it. */
const mostBytes = 100 * 2 ** 20;

interface Outcome {
  file: File;
  text: string;
  /** Another file of this name is there. */
  isTaken?: boolean;
  isBad?: boolean;
}

export interface Sending {
  take: (files: Iterable<File>) => void;
  outcomes: readonly Outcome[];
  replace: (outcome: Outcome) => void;
  keep: (outcome: Outcome) => void;
}

export function useSending(lab: Lab, node: string): Sending {
  const [of, setOf] = useState(node);
  const [outcomes, setOutcomes] = useState<readonly Outcome[]>([]);
  if (of !== node) {
    setOf(node);
    setOutcomes([]);
  }
  const send = async (file: File, replaces: boolean): Promise<Outcome> => {
    if (file.size > mostBytes) return { file, text: say('fileTooLarge', { file: file.name }), isBad: true };
    try {
      const folder = await lab.send(node, file, replaces);
      return { file, text: say('fileIsHere', { file: file.name, size: sizeInWords(file.size), folder, node }) };
    } catch (error) {
      const isTaken = error instanceof Refusal && error.status === 409;
      if (isTaken) return { file, text: say('fileIsTaken', { file: file.name }), isTaken };
      return { file, text: error instanceof Error ? error.message : String(error), isBad: true };
    }
  };
  const take = async (files: readonly File[]) => {
    const done: Outcome[] = [];
    for (const file of files) {
      done.push(await send(file, false));
      setOutcomes([...done]);
    }
  };
  const replace = async (old: Outcome) => {
    const next = await send(old.file, true);
    setOutcomes((all) => all.map((one) => (one === old ? next : one)));
  };
  return {
    take: (files) => void take([...files]), // the list is emptied once its event is over
    outcomes,
    replace: (old) => void replace(old),
    keep: (old) => setOutcomes(outcomes.filter((one) => one !== old)),
  };
}

/** Around a terminal. */
export function DropPlace({ sending, children }: { sending: Sending; children: preact.ComponentChildren }) {
  const [isOver, setOver] = useState(false);
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    sending.take(event.dataTransfer?.files ?? []);
  };
  return (
    <div
      class={`drop-place ${isOver ? 'is-over' : ''}`} data-words={say('dropFiles')} onDrop={drop}
      onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
    >
      {children}
    </div>
  );
}

export function SendingFoot({ sending: { take, outcomes, replace, keep } }: { sending: Sending }) {
  const input = useRef<HTMLInputElement>(null);
  const choose = () => {
    take(input.current?.files ?? []);
    if (input.current) input.current.value = '';
  };
  return (
    <div class="sending">
      <button type="button" class="quiet" data-key="send-files" onClick={() => input.current?.click()}>{say('sendFiles')}</button>
      <input type="file" multiple hidden ref={input} onChange={choose} />
      <div role="status">
        {outcomes.map((one) => (
          <p key={one.file.name} class={one.isBad ? 'bad' : 'muted'}>
            {one.text}
            {one.isTaken && <button type="button" class="button" onClick={() => replace(one)}>{say('replaceFile')}</button>}
            {one.isTaken && <button type="button" class="quiet" onClick={() => keep(one)}>{say('keepFile')}</button>}
          </p>
        ))}
      </div>
    </div>
  );
}
