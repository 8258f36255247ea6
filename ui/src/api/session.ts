// The token that authenticates every request. It travels in a header, because a cookie would be sent to every port on
// the host. The daemon's token lasts across tabs, and that of `panal ui` belongs to one tab.
import { signal } from '@preact/signals';

const storageKey = 'panal-session';

const readMeta = (name: string): string => document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content ?? '';

/** Whether this is the read-only view that `panal ui --show` serves. */
export const isViewer = readMeta('viewer') !== '';
/** Whether the daemon serves the page. It then has accounts, but neither a lab nor the client's registry credentials. */
export const isServedByDaemon = readMeta('server') === 'daemon';

const storage = isServedByDaemon ? localStorage : sessionStorage;

/** A viewer's key is in the URL fragment, which browsers do not send to servers. It stays there for bookmarks. */
const keyFromUrl = (): string => (isViewer && /^#([2-9A-HJ-NP-Z]{16})$/i.exec(location.hash)?.[1]?.toUpperCase()) || '';

/** Takes the token from the URL, from the document that the sign-in form returned, or from storage. */
function loadToken(): string {
  const key = keyFromUrl();
  if (key) storage.setItem(storageKey, key);
  const received = readMeta('session');
  if (received) {
    storage.setItem(storageKey, received);
    history.replaceState(null, '', '/');
  }
  return storage.getItem(storageKey) ?? '';
}

export const token = signal(loadToken());

// Changing only the fragment does not reload the document.
addEventListener('hashchange', () => {
  if (keyFromUrl()) token.value = loadToken();
});

// Another tab has signed in or out, possibly as another user. A reload leaves nothing of the previous one.
addEventListener('storage', ({ key }) => {
  if (isServedByDaemon && key === storageKey) location.reload();
});

export function setToken(value: string): void {
  storage.setItem(storageKey, value);
  token.value = value;
}

/** Forgets a token that the server has rejected or ended, unless a newer one has replaced it. */
export function forgetToken(rejected: string): void {
  if (token.peek() !== rejected) return;
  storage.removeItem(storageKey);
  token.value = '';
}

export type SignInResult = 'in' | 'wrong' | 'void' | 'away';

/** Exchanges the access code of `panal ui` for a token. */
export async function signInWithCode(code: string): Promise<SignInResult> {
  const response = await fetch('/session', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ code }),
  }).catch(() => null);
  if (!response) return 'away';
  if (!response.ok) return response.status === 410 || response.status === 429 ? 'void' : 'wrong';
  setToken(((await response.json()) as { token: string }).token);
  return 'in';
}
