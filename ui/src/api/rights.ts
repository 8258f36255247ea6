// What the user of `panal ui` may do. The UI hides the rest, and the daemon enforces it.
import { signal } from '@preact/signals';
import type { ApiClient } from './client';
import { isViewer } from './session';

interface User {
  Role: 'read' | 'deploy' | 'admin';
  Stacks?: string[];
}

/** 'overview' stands for the lists that mix all stacks, such as images and routes. */
export type Right = 'logs' | 'overview' | 'deploy' | 'admin';

export class Rights {
  private readonly user = signal<User | null>(null);

  /** A daemon of an older release has no users, so its clients have full access. */
  async load(engine: ApiClient): Promise<void> {
    if (isViewer) return;
    this.user.value = await engine.get<User>('/panal/whoami').catch((): User => this.user.peek() ?? { Role: 'admin' });
  }

  get isLoaded(): boolean {
    return isViewer || this.user.value !== null;
  }

  has(right: Right): boolean {
    const user = this.user.value;
    if (!user) return false;
    const hasStacks = Boolean(user.Stacks?.length);
    return user.Role === 'admin' || { logs: hasStacks, overview: !hasStacks, deploy: user.Role === 'deploy', admin: false }[right];
  }
}
