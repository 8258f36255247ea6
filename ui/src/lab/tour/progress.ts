// How far one has come. It is kept for this playground, in this tab: who loads the page again goes on where they were.
import { signal } from '@preact/signals';
import { type Facts } from './facts';
import { learned, steps } from './steps';

interface Kept {
  /** The playground's id: in another one the tour begins anew. */
  lab: string;
  at: number;
  subject: string;
  done: string[];
  /** Steps that were learned; their number is the tour's end. */
  passed: number;
}

const place = 'panal-tour';

function read(): Kept {
  try {
    return JSON.parse(sessionStorage.getItem(place) ?? '') as Kept;
  } catch {
    return { lab: '', at: 0, subject: '', done: [], passed: 0 };
  }
}

export class Progress {
  private readonly kept = signal(read());

  get at(): number {
    return this.kept.value.at;
  }

  get passed(): number {
    return this.kept.value.passed;
  }

  get done(): readonly string[] {
    return this.kept.value.done;
  }

  get subject(): string {
    return this.kept.value.subject;
  }

  /** Called whenever the cluster or the playground has changed. */
  look(lab: string, facts: Facts): void {
    const before = this.kept.peek();
    const now = before.lab === lab ? before : { lab, at: 0, subject: '', done: [], passed: 0 };
    const step = steps[now.at];
    if (!step) return;
    const subject = (step.isLate ? step.subject?.(facts) : now.subject || step.subject?.(facts)) ?? '';
    const done = learned(step, facts, subject, now.done);
    const passed = done.length === step.checks.length ? Math.max(now.passed, now.at + 1) : now.passed;
    const isSame = now === before && subject === now.subject && done.length === now.done.length && passed === now.passed;
    if (!isSame) this.keep({ ...now, subject, done, passed });
  }

  go(at: number): void {
    const step = steps[at];
    const isPassed = at < this.passed;
    this.keep({ ...this.kept.value, at, subject: '', done: isPassed && step ? step.checks.map(({ key }) => key) : [] });
  }

  private keep(next: Kept): void {
    this.kept.value = next;
    sessionStorage.setItem(place, JSON.stringify(next));
  }
}
