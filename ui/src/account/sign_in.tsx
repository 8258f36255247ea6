// The daemon's sign-in form, and the form on which an invited user sets a password.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/client';
import { navigate } from '../app/router';
import { Entry } from '../components/fields';
import { Icon } from '../components/icon';
import { defineMessages } from '../text/messages';
import { acceptInvitation, describeAccountError, sessions, signIn, useSubmit } from './account_api';
import { useNewPassword } from './new_password';

const msg = defineMessages({
  title: ['Sign in to Panal', 'Entra en Panal'],
  user: ['User name', 'Usuario'],
  password: ['Password', 'Contraseña'],
  code: ['Code', 'Código'],
  go: ['Sign in', 'Entrar'],
  lost: ['If you have lost your password, an admin can create a new link with panal user invite.', 'Si perdiste tu contraseña, un administrador puede crear un enlace nuevo con panal user invite.'],
  welcome: ['Choose a password', 'Elige una contraseña'],
  accept: ['Set the password and sign in', 'Guardar la contraseña y entrar'],
});

/** The focus moves to the first empty field whenever `step` changes. */
function Card({ title, step, submit, children }: { title: string; step: unknown; submit: (event: Event) => void; children: ComponentChildren }) {
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => [...form.current?.querySelectorAll('input') ?? []].find(({ value }) => !value)?.focus(), [step]);
  return <form class="enter account-form" ref={form} aria-label={title} onSubmit={submit}><h1><Icon of="run" />{title}</h1>{children}</form>;
}

export function SignIn() {
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const [code, setCode] = useState<string | null>(null);
  const { submit, isBusy, error } = useSubmit(() => signIn(user, password, code ?? '').catch((failure: unknown) => {
    if (failure instanceof ApiError && failure.details.reason === 'code-required') setCode('');
    throw failure;
  }));
  return (
    <Card title={msg('title')} step={code === null} submit={submit}>
      <Entry label={msg('user')} value={user} change={setUser} autocomplete="username" />
      <Entry label={msg('password')} value={password} change={setPassword} isSecret autocomplete="current-password" />
      {code !== null && <Entry label={msg('code')} value={code} change={setCode} autocomplete="one-time-code" />}
      {error && <p class={code === '' ? '' : 'bad'} role="alert">{error}</p>}
      <button class="button go" disabled={!user || !password || isBusy}>{msg('go')}</button>
      <p class="muted small">{msg('lost')}</p>
    </Card>
  );
}

export function Invitation({ invitation }: { invitation: string }) {
  const [invited, setInvited] = useState<{ User?: string; error?: string }>({});
  const { fields, password } = useNewPassword();
  const { submit, isBusy, error } = useSubmit(() => acceptInvitation(invitation, password).then(() => navigate('#/', 'replace')));
  useEffect(() => {
    sessions.post<{ User: string }>('/invitation', { Invitation: invitation }).then(setInvited, (failure: unknown) => setInvited({ error: describeAccountError(failure) }));
  }, []);
  return (
    <Card title={msg('welcome')} step={invited.User} submit={submit}>
      {invited.error && <><p class="bad" role="alert">{invited.error}</p><a class="button" href="#/">{msg('go')}</a></>}
      {invited.User && (
        <>
          <label class="line"><span>{msg('user')}</span><input class="field" value={invited.User} readOnly autocomplete="username" /></label>
          {fields}
          {error && <p class="bad" role="alert">{error}</p>}
          <button class="button go" disabled={!password || isBusy}>{msg('accept')}</button>
        </>
      )}
    </Card>
  );
}
