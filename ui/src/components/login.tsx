// Whether nodes may pull a private image with the user's login. The page never has the login itself: `panal ui` adds it.
import { speak } from '../text/messages';

const say = speak({
  login: ['Send my registry credentials to the nodes', 'Enviar mis credenciales del registro a los nodos'],
});

export const loginFlag = '--with-registry-auth';

export function LoginTick({ value, change }: { value: boolean; change: (value: boolean) => void }) {
  return (
    <label class="tick">
      <input type="checkbox" checked={value} onChange={(event) => change(event.currentTarget.checked)} />
      <span>{say('login')}</span>
    </label>
  );
}
