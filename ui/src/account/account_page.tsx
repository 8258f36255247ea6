// A user's own account: the password, the second factor and the logins.
import { useMemo, useState } from 'preact/hooks';
import { Command } from '../components/command';
import { Entry } from '../components/fields';
import { LoadState, Page } from '../components/page';
import { refreshAfter, useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { changePassword, sessions, signOut, useSubmit } from './account_api';
import { type Login, Logins } from './logins';
import { useNewPassword } from './new_password';

const msg = defineMessages({
  role: ['Role: {role}', 'Rol: {role}'],
  stacks: ['Projects: {names}', 'Proyectos: {names}'],
  signOut: ['Sign out', 'Salir'],
  password: ['Password', 'Contraseña'],
  current: ['Current password', 'Contraseña actual'],
  change: ['Change the password', 'Cambiar la contraseña'],
  changed: ['The password has changed, and your other logins have ended.', 'La contraseña cambió, y tus otras sesiones terminaron.'],
  totp: ['Two-factor authentication', 'Autenticación en dos pasos'],
  isOn: ['Signing in needs a code from your authenticator app.', 'Para entrar hace falta un código de tu aplicación de autenticación.'],
  isOff: ['To require a code when you sign in, add this key to an authenticator app. Your other logins will end.', 'Para exigir un código al entrar, agrega esta clave a una aplicación de autenticación. Tus otras sesiones terminarán.'],
  openApp: ['Open it in an app on this device', 'Abrirla en una aplicación de este dispositivo'],
  code: ['Code from the app', 'Código de la aplicación'],
  turnOn: ['Turn on', 'Activar'],
  turnOff: ['Turn off', 'Desactivar'],
});

function PasswordForm() {
  const [current, setCurrent] = useState('');
  const { fields, password, clear } = useNewPassword();
  const { submit, isBusy, isDone, error } = useSubmit(async () => {
    await refreshAfter(changePassword(current, password));
    setCurrent('');
    clear();
  });
  return (
    <form class="account-form" aria-label={msg('password')} onSubmit={submit}>
      <h2>{msg('password')}</h2>
      <Entry label={msg('current')} value={current} change={setCurrent} isSecret autocomplete="current-password" />
      {fields}
      {error && <p class="bad" role="alert">{error}</p>}
      {isDone && <p role="status">{msg('changed')}</p>}
      <button class="button" disabled={!current || !password || isBusy}>{msg('change')}</button>
    </form>
  );
}

/** Returns 160 random bits in Base32. */
const makeSecret = (): string => Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'[byte % 32]).join('');

function TotpForm({ user, isOn }: { user: string; isOn: boolean }) {
  const Secret = useMemo(makeSecret, []);
  // Some apps overwrite an entry with the same label, in which a colon is reserved.
  const account = `${user}@${location.host.replaceAll(':', '_')}`;
  const [Password, setPassword] = useState('');
  const [Code, setCode] = useState('');
  const { submit, isBusy, error } = useSubmit(() => refreshAfter(isOn ? sessions.post('/totp/remove', { Password, Code }) : sessions.post('/totp', { Password, Secret, Code })));
  return (
    <form class="account-form" aria-label={msg('totp')} onSubmit={submit}>
      <h2>{msg('totp')}</h2>
      <p>{msg(isOn ? 'isOn' : 'isOff')}</p>
      {!isOn && <><Command line={Secret} /><a href={`otpauth://totp/Panal:${encodeURIComponent(account)}?secret=${Secret}&issuer=Panal`}>{msg('openApp')}</a></>}
      <Entry label={msg('current')} value={Password} change={setPassword} isSecret autocomplete="current-password" />
      <Entry label={msg('code')} value={Code} change={setCode} autocomplete="one-time-code" />
      {error && <p class="bad" role="alert">{error}</p>}
      <button class="button" disabled={!Password || !Code || isBusy}>{msg(isOn ? 'turnOff' : 'turnOn')}</button>
    </form>
  );
}

export function AccountPage() {
  const { Name = '', Role, Stacks = [] } = useViewState().cluster.rights.user.value ?? {};
  const account = useLoad('account', (stopped) => sessions.get<{ TOTP: boolean; Logins: Login[] }>('', stopped), { ignoresEvents: true });
  const { submit, error } = useSubmit(signOut);
  const summary = <><span>{msg('role', { role: Role })}</span>{Stacks.length > 0 && <span>{msg('stacks', { names: Stacks.join(', ') })}</span>}</>;
  return (
    <Page title={Name} summary={summary} actions={<button type="button" class="button" onClick={submit}>{msg('signOut')}</button>}>
      <div class="page-body">
        {error && <p class="bad" role="alert">{error}</p>}
        <LoadState of={account} />
        {account.value && (
          <>
            <div class="halves"><PasswordForm /><TotpForm key={account.value.TOTP} user={Name} isOn={account.value.TOTP} /></div>
            <Logins logins={account.value.Logins} end={(id) => sessions.del(`/logins/${id}`)} />
          </>
        )}
      </div>
    </Page>
  );
}
