// The sign-in form of `panal ui`, which asks for the access code if that command did not open this browser itself.
import { useState } from 'preact/hooks';
import { type SignInResult, signInWithCode } from '../api/session';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  title: ['Enter your access code', 'Escribe tu código de acceso'],
  where: ['The code is shown in the terminal where panal ui is running.', 'El código aparece en la terminal donde se ejecuta panal ui.'],
  label: ['Access code (8 characters)', 'Código de acceso (8 caracteres)'],
  open: ['Sign in', 'Entrar'],
  wrong: ['Incorrect code. Press Enter in the terminal to get a new one.', 'Código incorrecto. Presiona Enter en la terminal para obtener otro.'],
  void: ['This code has expired. Press Enter in the terminal to get a new one.', 'Este código caducó. Presiona Enter en la terminal para obtener otro.'],
  needsKey: ['Open the full URL', 'Abre la URL completa'],
  whereKey: [
    'The URL ends with # and a key. Copy it from the terminal where panal ui --show is running. The key may change when that command restarts.',
    'La URL termina en # y una clave. Cópiala de la terminal donde se ejecuta panal ui --show. La clave puede cambiar al reiniciar ese comando.',
  ],
  away: ['Cannot reach the server. Check that panal ui is still running.', 'No se puede conectar con el servidor. Comprueba que panal ui siga en ejecución.'],
});

export function NeedsKey() {
  return <section class="notice-page"><h1>{msg('needsKey')}</h1><p class="muted">{msg('whereKey')}</p></section>;
}

export function AccessCode() {
  const [code, setCode] = useState('');
  const [result, setResult] = useState<SignInResult | null>(null);
  const submit = (event: Event) => {
    event.preventDefault();
    void signInWithCode(code.replace(/[\s-]/g, '').toUpperCase()).then(setResult);
  };
  return (
    <form class="enter" onSubmit={submit}>
      <h1>{msg('title')}</h1>
      <p class="muted">{msg('where')}</p>
      <div class="code">
        <input
          class="field" aria-label={msg('label')} value={code} autocomplete="off" autocapitalize="characters" spellcheck={false}
          autoFocus onInput={(event) => setCode(event.currentTarget.value)}
        />
        <button class="button go" disabled={!code.trim()}>{msg('open')}</button>
      </div>
      {result && result !== 'in' && <p class="bad" role="alert">{msg(result)}</p>}
    </form>
  );
}
