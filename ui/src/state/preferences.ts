// What the browser remembers for its user: language, theme. Some browsers refuse; then it lasts as long as the page.
export function kept<T extends string>(name: string, allowed: readonly T[]): T | null {
  try {
    const value = localStorage.getItem(`panal-${name}`);
    return allowed.find((one) => one === value) ?? null;
  } catch {
    return null;
  }
}

export function keep(name: string, value: string): void {
  try {
    localStorage.setItem(`panal-${name}`, value);
  } catch {
    // private window
  }
}
