// What the user may do. The UI hides the rest, and the daemon enforces it.
import { signal } from '@preact/signals';
import { type ApiClient, ApiError } from './client';
import { isViewer } from './session';

export type Role = 'read' | 'deploy' | 'admin';

interface User {
  Name?: string;
  Role: Role;
  Stacks?: string[];
}

/** 'overview' stands for the lists that mix all stacks, such as images and routes. */
export type Right = 'logs' | 'overview' | 'deploy' | 'admin';

export class Rights {
  readonly user = signal<User | null>(null);

  /** Returns false if the rights are still unknown. A daemon without the route has no users, and grants full access. */
  async load(engine: ApiClient): Promise<boolean> {
    if (isViewer) return true;
    try {
      this.user.value = await engine.get<User>('/panal/whoami');
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 404)) return false;
      this.user.value = { Role: 'admin' };
    }
    return true;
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
