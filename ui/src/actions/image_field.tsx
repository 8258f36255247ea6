// The image field of an update, and the option to send registry credentials to the nodes.
import { useEffect, useRef } from 'preact/hooks';
import { LoginCheckbox } from '../components/login';
import { defineMessages } from '../text/messages';
import { type Action, mayNeedLogin } from './action';

const msg = defineMessages({ image: ['Image', 'Imagen'] });

interface ActionFieldProps {
  action: Action;
  change: (action: Action) => void;
}

export function LoginField({ action, change }: ActionFieldProps) {
  return mayNeedLogin(action.image) ? <LoginCheckbox value={action.login ?? false} change={(login) => change({ ...action, login })} /> : null;
}

export function ImageField({ action, change }: ActionFieldProps) {
  const field = useRef<HTMLInputElement>(null);
  // Select the tag, which is the part that usually changes.
  useEffect(() => {
    const image = field.current?.value ?? '';
    const tag = image.lastIndexOf(':');
    field.current?.setSelectionRange(tag > image.lastIndexOf('/') ? tag + 1 : image.length, image.length);
  }, []);
  return (
    <>
      <div class="entry wide">
        <label for="image">{msg('image')}</label>
        <input
          id="image" class="field mono" ref={field} spellcheck={false} autocomplete="off" autocapitalize="off" value={action.image}
          onInput={(event) => change({ ...action, image: event.currentTarget.value.trim() })}
        />
      </div>
      <LoginField action={action} change={change} />
    </>
  );
}
