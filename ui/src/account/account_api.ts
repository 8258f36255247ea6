// The daemon's routes for signing in and for one's own account (see docs/reference/api.md).
import { useState } from 'preact/hooks';
import { ApiClient, ApiError, messageOf } from '../api/client';
import { forgetToken, setToken, token } from '../api/session';
import { formatAge } from '../state/clock';
import { defineMessages } from '../text/messages';

const reasons = {
  'wrong-password': ['The user name or the password is incorrect.', 'El usuario o la contraseña son incorrectos.'],
  'code-required': ['Enter the code from your authenticator app.', 'Escribe el código de tu aplicación de autenticación.'],
  'wrong-code': ['The code is incorrect, or has already been used.', 'El código es incorrecto, o ya se usó.'],
  'invalid-invitation': ['This link has expired, or has already been used. Ask an admin for a new one.', 'Este enlace caducó, o ya se usó. Pide uno nuevo a un administrador.'],
  'weak-password': ['Use at least 12 characters, and at most 256 bytes.', 'Usa al menos 12 caracteres, y como máximo 256 bytes.'],
  'too-many-attempts': ['Too many attempts. Try again in {t}.', 'Demasiados intentos. Vuelve a intentarlo en {t}.'],
} as const;
const describeReason = defineMessages<keyof typeof reasons>(reasons);

export const sessions = new ApiClient('/session');

export function describeAccountError(error: unknown): string {
  const { reason = '', retryAfter = 0 } = error instanceof ApiError ? error.details : {};
  return Object.hasOwn(reasons, reason) ? describeReason(reason as keyof typeof reasons, { t: formatAge(retryAfter) }) : messageOf(error);
}

interface SignedIn {
  Token: string;
  User: string;
  Device: string;
}

/** The daemon recognizes a browser that has signed in before, and does not slow it for a stranger's wrong passwords. */
const deviceKey = (user: string): string => `panal-device-${user}`;

async function obtainToken(path: string, body: object): Promise<void> {
  const { Token, User, Device } = await sessions.post<SignedIn>(path, body);
  localStorage.setItem(deviceKey(User), Device);
  setToken(Token);
}

export const signIn = (User: string, Password: string, Code: string): Promise<void> => obtainToken('', { User, Password, Code, Device: localStorage.getItem(deviceKey(User)) ?? '' });
export const acceptInvitation = (Invitation: string, Password: string): Promise<void> => obtainToken('/accept', { Invitation, Password });
export const changePassword = (Password: string, NewPassword: string): Promise<void> => obtainToken('/password', { Password, NewPassword });

export async function signOut(): Promise<void> {
  await sessions.del('');
  forgetToken(token.peek());
}

/** Runs a form's request once at a time, and keeps its outcome. */
export function useSubmit(send: () => Promise<unknown>) {
  const [state, setState] = useState<{ isBusy?: boolean; isDone?: boolean; error?: string }>({});
  const submit = (event: Event) => {
    event.preventDefault();
    if (state.isBusy) return;
    setState({ isBusy: true });
    send().then(() => setState({ isDone: true }), (error: unknown) => setState({ error: describeAccountError(error) }));
  };
  return { ...state, submit };
}
