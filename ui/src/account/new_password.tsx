import { useState } from 'preact/hooks';
import { Entry } from '../components/fields';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  password: ['New password', 'Contraseña nueva'],
  hint: ['At least 12 characters', 'Al menos 12 caracteres'],
  repeat: ['Repeat the password', 'Repite la contraseña'],
  differs: ['The two passwords differ.', 'Las dos contraseñas no coinciden.'],
});

/** Returns the two fields for a new password. `password` is empty until they match. */
export function useNewPassword() {
  const [first, setFirst] = useState('');
  const [second, setSecond] = useState('');
  const fields = (
    <>
      <Entry label={msg('password')} hint={msg('hint')} value={first} change={setFirst} isSecret autocomplete="new-password" />
      <Entry label={msg('repeat')} value={second} change={setSecond} isSecret autocomplete="new-password" />
      {!first.startsWith(second) && <p class="bad">{msg('differs')}</p>}
    </>
  );
  const clear = () => {
    setFirst('');
    setSecond('');
  };
  return { fields, password: first === second ? first : '', clear };
}
