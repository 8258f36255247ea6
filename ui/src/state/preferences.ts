// Stores the user's language and theme. If localStorage is unavailable, they last until the next reload.
export function loadPreference<T extends string>(name: string, allowed: readonly T[]): T | null {
  try {
    const value = localStorage.getItem(`panal-${name}`);
    return allowed.find((item) => item === value) ?? null;
  } catch {
    return null;
  }
}

export function savePreference(name: string, value: string): void {
  try {
    localStorage.setItem(`panal-${name}`, value);
  } catch {
    // Private windows may deny storage.
  }
}
