/**
 * Assigns positions to keys so that each keeps its position while others come and go. `before` is the previous result,
 * in which null marks a free position. New keys fill free positions first.
 */
export function assignPositions(before: readonly (string | null)[], shown: readonly string[]): (string | null)[] {
  const out = before.map((key) => (key !== null && shown.includes(key) ? key : null));
  for (const key of shown) {
    if (out.includes(key)) continue;
    const free = out.indexOf(null);
    if (free < 0) out.push(key);
    else out[free] = key;
  }
  while (out.at(-1) === null) out.pop();
  return out;
}
