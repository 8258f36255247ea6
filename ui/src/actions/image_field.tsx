// Another image for a service, and whether the nodes get the user's login for it.
import { useEffect, useRef } from 'preact/hooks';
import { LoginTick } from '../components/login';
import { speak } from '../text/messages';
import { type Question, mayNeedLogin } from './action';

const say = speak({ image: ['Image', 'Imagen'] });

interface Asking {
  question: Question;
  change: (question: Question) => void;
}

export function Login({ question, change }: Asking) {
  return mayNeedLogin(question.image) ? <LoginTick value={question.login ?? false} change={(login) => change({ ...question, login })} /> : null;
}

export function Image({ question, change }: Asking) {
  const field = useRef<HTMLInputElement>(null);
  // The tag is what one wants to write anew.
  useEffect(() => {
    const image = field.current?.value ?? '';
    const tag = image.lastIndexOf(':');
    field.current?.setSelectionRange(tag > image.lastIndexOf('/') ? tag + 1 : image.length, image.length);
  }, []);
  return (
    <>
      <div class="entry wide">
        <label for="image">{say('image')}</label>
        <input
          id="image" class="field mono" ref={field} spellcheck={false} autocomplete="off" autocapitalize="off" value={question.image}
          onInput={(event) => change({ ...question, image: event.currentTarget.value.trim() })}
        />
      </div>
      <Login question={question} change={change} />
    </>
  );
}
