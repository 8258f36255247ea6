// Cards glide to their new place, and a task that moved comes out of the card that it left, so that one sees where it
// went. Nothing moves for those who asked for less motion.
import { calm } from '../theme/media';
import type { Cluster } from '../state/cluster';

/** Above this many cards, measuring all of them would be seen. */
const mostCards = 400;
const fromAfarMs = 400;
const aSideMs = 160;

export function watchMoves(cluster: Cluster, place: HTMLElement): () => void {
  let before = new Map<string, DOMRect>();
  let frame = 0;
  const cards = () => [...place.querySelectorAll<HTMLElement>('.card')];

  const play = () => {
    frame = 0;
    const was = before;
    before = new Map();
    const moves = cards().flatMap((card) => {
      const old = was.get(card.dataset['key'] ?? '') ?? (card.dataset['left'] && !was.has(card.dataset['key'] ?? '') ? was.get(`card-${card.dataset['left']}`) : undefined);
      if (!old) return [];
      const now = card.getBoundingClientRect();
      return [{ card, x: old.left - now.left, y: old.top - now.top }];
    });
    for (const { card, x, y } of moves) {
      if (!x && !y) continue;
      const frames = [{ transform: `translate(${x}px, ${y}px)` }, { transform: 'none' }];
      card.animate(frames, { duration: x ? fromAfarMs : aSideMs, easing: 'cubic-bezier(.2, 0, 0, 1)' });
    }
  };

  const look = () => {
    if (frame || calm.value || document.hidden) return;
    const all = cards();
    if (!all.length || all.length > mostCards) return;
    before = new Map(all.map((card) => [card.dataset['key'] ?? '', card.getBoundingClientRect()]));
    frame = requestAnimationFrame(play);
  };

  cluster.beforeChange.add(look);
  return () => {
    cluster.beforeChange.delete(look);
    cancelAnimationFrame(frame);
  };
}
