/**
 * What is shown side by side stays where it is, while others come and go: `before` has the keys by their places, null where
 * one has gone. New ones take free places first.
 */
export function placesOf(before: readonly (string | null)[], shown: readonly string[]): (string | null)[] {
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
