// The right to use the engine: a token, given for the code that `panal ui` shows in its terminal. It stays in this tab:
// sessionStorage belongs to this address and port, where a cookie would go to every port of the machine.
import { signal } from '@preact/signals';

const place = 'panal-session';

const toldBy = (name: string): string => document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content ?? '';

/** Somebody who may only look: `panal ui --show` serves the page so, and answers nothing else. */
export const isViewer = toldBy('viewer') !== '';

/** The key of a viewer follows the # of the address, which browsers send to nobody. It stays there for bookmarks. */
const keyInAddress = (): string => (isViewer && /^#([2-9A-HJ-NP-Z]{16})$/i.exec(location.hash)?.[1]?.toUpperCase()) || '';

/** The page that answers the form with the code brings its token along. */
function handedOver(): string {
  const key = keyInAddress();
  if (key) sessionStorage.setItem(place, key);
  const given = toldBy('session');
  if (given) {
    sessionStorage.setItem(place, given);
    history.replaceState(null, '', '/');
  }
  return sessionStorage.getItem(place) ?? '';
}

export const token = signal(handedOver());

// Whoever types the new address over the old one loads nothing anew.
addEventListener('hashchange', () => {
  if (keyInAddress()) token.value = handedOver();
});

/** Called when the server no longer knows the token: `panal ui` was started again. */
export function leave(): void {
  sessionStorage.removeItem(place);
  token.value = '';
}

export type Entry = 'in' | 'wrong' | 'void' | 'away';

export async function enter(code: string): Promise<Entry> {
  const answer = await fetch('/session', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ code }),
  }).catch(() => null);
  if (!answer) return 'away';
  if (!answer.ok) return answer.status === 410 || answer.status === 429 ? 'void' : 'wrong';
  const { token: given } = (await answer.json()) as { token: string };
  sessionStorage.setItem(place, given);
  token.value = given;
  return 'in';
}
