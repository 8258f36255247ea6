// Animates cards to their new positions. A rescheduled task's card starts from the card that it replaces. The animation
// is off if the user prefers reduced motion.
import { reducedMotion } from '../theme/media';
import type { Cluster } from '../state/cluster';

/** Measuring more cards than this causes a visible delay. */
const maxAnimatedCards = 400;
const crossColumnMs = 400;
const sameColumnMs = 160;

export function animateCardMoves(cluster: Cluster, container: HTMLElement): () => void {
  let before = new Map<string, DOMRect>();
  let frame = 0;
  const cards = () => [...container.querySelectorAll<HTMLElement>('.card')];

  const play = () => {
    frame = 0;
    const previous = before;
    before = new Map();
    const moves = cards().flatMap((card) => {
      const old = previous.get(card.dataset['key'] ?? '') ?? (card.dataset['left'] && !previous.has(card.dataset['key'] ?? '') ? previous.get(`card-${card.dataset['left']}`) : undefined);
      if (!old) return [];
      const now = card.getBoundingClientRect();
      return [{ card, x: old.left - now.left, y: old.top - now.top }];
    });
    for (const { card, x, y } of moves) {
      if (!x && !y) continue;
      const frames = [{ transform: `translate(${x}px, ${y}px)` }, { transform: 'none' }];
      card.animate(frames, { duration: x ? crossColumnMs : sameColumnMs, easing: 'cubic-bezier(.2, 0, 0, 1)' });
    }
  };

  const measure = () => {
    if (frame || reducedMotion.value || document.hidden) return;
    const all = cards();
    if (!all.length || all.length > maxAnimatedCards) return;
    before = new Map(all.map((card) => [card.dataset['key'] ?? '', card.getBoundingClientRect()]));
    frame = requestAnimationFrame(play);
  };

  cluster.beforeChange.add(measure);
  return () => {
    cluster.beforeChange.delete(measure);
    cancelAnimationFrame(frame);
  };
}
