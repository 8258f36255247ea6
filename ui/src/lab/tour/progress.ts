// The user's progress in the tour. It is saved in sessionStorage, so it survives a reload.
import { signal } from '@preact/signals';
import { type Facts } from './facts';
import { passedChecks, steps } from './steps';

interface SavedProgress {
  /** The lab's ID. The tour restarts in a different lab. */
  lab: string;
  at: number;
  subject: string;
  done: string[];
  /** The number of completed steps. */
  passed: number;
}

const storageKey = 'panal-tour';

function read(): SavedProgress {
  try {
    return JSON.parse(sessionStorage.getItem(storageKey) ?? '') as SavedProgress;
  } catch {
    return { lab: '', at: 0, subject: '', done: [], passed: 0 };
  }
}

export class Progress {
  private readonly saved = signal(read());

  get at(): number {
    return this.saved.value.at;
  }

  get passed(): number {
    return this.saved.value.passed;
  }

  get done(): readonly string[] {
    return this.saved.value.done;
  }

  get subject(): string {
    return this.saved.value.subject;
  }

  /** Evaluates the current step. Called whenever the cluster or the lab changes. */
  evaluate(lab: string, facts: Facts): void {
    const before = this.saved.peek();
    const current = before.lab === lab ? before : { lab, at: 0, subject: '', done: [], passed: 0 };
    const step = steps[current.at];
    if (!step) return;
    const subject = (step.hasLateSubject ? step.subject?.(facts) : current.subject || step.subject?.(facts)) ?? '';
    const done = passedChecks(step, facts, subject, current.done);
    const passed = done.length === step.checks.length ? Math.max(current.passed, current.at + 1) : current.passed;
    const isSame = current === before && subject === current.subject && done.length === current.done.length && passed === current.passed;
    if (!isSame) this.save({ ...current, subject, done, passed });
  }

  goTo(index: number): void {
    const step = steps[index];
    const isPassed = index < this.passed;
    this.save({ ...this.saved.value, at: index, subject: '', done: isPassed && step ? step.checks.map(({ key }) => key) : [] });
  }

  private save(next: SavedProgress): void {
    this.saved.value = next;
    sessionStorage.setItem(storageKey, JSON.stringify(next));
  }
}
