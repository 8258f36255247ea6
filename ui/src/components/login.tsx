// The option to send registry credentials to the nodes. The browser never sees them, because `panal ui` adds them.
import { isServedByDaemon } from '../api/session';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  login: ['Send my registry credentials to the nodes', 'Enviar mis credenciales del registro a los nodos'],
});

export const loginFlag = '--with-registry-auth';

export function LoginCheckbox({ value, change }: { value: boolean; change: (value: boolean) => void }) {
  if (isServedByDaemon) return null;
  return (
    <label class="tick">
      <input type="checkbox" checked={value} onChange={(event) => change(event.currentTarget.checked)} />
      <span>{msg('login')}</span>
    </label>
  );
}
