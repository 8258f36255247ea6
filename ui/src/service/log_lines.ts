// Docker's stream of a log as lines: frames with a head of 8 bytes, or, from terminals, the bare bytes.
export interface LogLine {
  key: number;
  /** As the engine writes it, to the nanosecond: sorted as text it is sorted by time. */
  time: string;
  /** The id of the task that said it; '' where the engine does not tell. */
  task: string;
  text: string;
}

const headBytes = 8;
let lineCount = 0; // of all readers: lines of several stand in one list

/** Colours and cursor movements of programs that think they write to a terminal. */
const controls = /\u001b\[[0-9;?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b]*(?:\u0007|\u001b\\)|[\u0000-\u0008\u000b-\u001f\u007f]/g;
const parts = /^(\d{4}-\d\d-\d\dT\S+) (?:(?:\S*,)?com\.docker\.swarm\.task\.id=(\w+)\S* )?(.*)$/s;

const isFramed = (bytes: Uint8Array): boolean => (bytes[0] ?? 3) <= 2 && !bytes[1] && !bytes[2] && !bytes[3];

export class LogReader {
  /** `task`: whose log it is, where the lines do not say it. */
  constructor(private readonly only = '') {}

  private rest = new Uint8Array();
  private text = '';
  private framed: boolean | undefined;
  private readonly decoder = new TextDecoder();

  /** The lines that this piece completes. */
  take(piece: Uint8Array): LogLine[] {
    const bytes = new Uint8Array(this.rest.length + piece.length);
    bytes.set(this.rest);
    bytes.set(piece, this.rest.length);
    this.rest = new Uint8Array();
    if (this.framed === undefined && bytes.length < headBytes) {
      this.rest = bytes;
      return [];
    }
    this.framed ??= isFramed(bytes);
    if (!this.framed) return this.lines(this.decoder.decode(bytes, { stream: true }));
    const out: LogLine[] = [];
    let at = 0;
    while (at + headBytes <= bytes.length) {
      const size = new DataView(bytes.buffer, bytes.byteOffset + at).getUint32(4);
      if (at + headBytes + size > bytes.length) break;
      const payload = bytes.subarray(at + headBytes, at + headBytes + size);
      out.push(...this.lines(this.decoder.decode(payload, { stream: true })));
      at += headBytes + size;
    }
    this.rest = bytes.slice(at);
    return out;
  }

  private lines(text: string): LogLine[] {
    const all = (this.text + text).split('\n');
    this.text = all.pop() ?? '';
    return all.map((line) => {
      const [, time = '', task = this.only, said = line] = parts.exec(line) ?? [];
      lineCount += 1;
      return { key: lineCount, time, task, text: said.replace(controls, '') };
    });
  }
}

/** Tasks on several nodes arrive one after the other: their lines are put in order. */
export function merged(lines: readonly LogLine[], added: readonly LogLine[], most: number): LogLine[] {
  const out = [...lines, ...added];
  const last = lines.at(-1);
  const inOrder = added.every((line, i) => line.time >= (added[i - 1] ?? last ?? line).time);
  if (!inOrder) out.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : a.key - b.key));
  return out.slice(-most);
}
