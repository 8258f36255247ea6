// The session token, which the server issues in exchange for the access code that `panal ui` prints. It is kept in
// sessionStorage, which is scoped to one origin and tab. A cookie would be sent to every port on the host.
import { signal } from '@preact/signals';

const storageKey = 'panal-session';

const readMeta = (name: string): string => document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content ?? '';

/** Whether this is the read-only view that `panal ui --show` serves. */
export const isViewer = readMeta('viewer') !== '';

/** A viewer's key is in the URL fragment, which browsers do not send to servers. It stays there for bookmarks. */
const keyFromUrl = (): string => (isViewer && /^#([2-9A-HJ-NP-Z]{16})$/i.exec(location.hash)?.[1]?.toUpperCase()) || '';

/** Takes the token from the URL, from the document that the sign-in form returned, or from storage. */
function loadToken(): string {
  const key = keyFromUrl();
  if (key) sessionStorage.setItem(storageKey, key);
  const received = readMeta('session');
  if (received) {
    sessionStorage.setItem(storageKey, received);
    history.replaceState(null, '', '/');
  }
  return sessionStorage.getItem(storageKey) ?? '';
}

export const token = signal(loadToken());

// Changing only the fragment does not reload the document.
addEventListener('hashchange', () => {
  if (keyFromUrl()) token.value = loadToken();
});

/** Called when the server rejects the token, which happens after `panal ui` restarts. */
export function signOut(): void {
  sessionStorage.removeItem(storageKey);
  token.value = '';
}

export type SignInResult = 'in' | 'wrong' | 'void' | 'away';

export async function signIn(code: string): Promise<SignInResult> {
  const response = await fetch('/session', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ code }),
  }).catch(() => null);
  if (!response) return 'away';
  if (!response.ok) return response.status === 410 || response.status === 429 ? 'void' : 'wrong';
  const { token: received } = (await response.json()) as { token: string };
  sessionStorage.setItem(storageKey, received);
  token.value = received;
  return 'in';
}
