// The playground's tab: what it is, where there is none; else its machines, their terminals and the tour.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Command } from '../components/command';
import { Bench } from './workbench';
import { Lab, type LabLine, type Template, templates } from './lab';
import './lab.css';
import { say } from './messages';

const inWords = ({ managers, workers }: Template): string =>
  [say('managers', { n: managers }), workers ? say('workers', { n: workers }) : ''].filter(Boolean).join(', ');

function Beginning({ lab, error }: { lab: Lab; error: string }) {
  const [chosen, choose] = useState(0);
  const template = templates[chosen] ?? templates[0];
  return (
    <section class="notice-page lab-start">
      <h1>{say('pitch')}</h1>
      <p>{say('pitchWhy')}</p>
      <div class="choice" role="group" aria-label={say('template')}>
        {templates.map((one, i) => (
          <button key={i} type="button" aria-pressed={i === chosen} onClick={() => choose(i)}>{inWords(one)}</button>
        ))}
      </div>
      <p><button type="button" class="button go" data-key="lab-up" onClick={() => template && void lab.up(template)}>{say('begin')}</button></p>
      {error && <p class="bad" role="alert">{error}</p>}
    </section>
  );
}

/** While it is made or removed. The machines are there from the first moment, so that one sees how far it is. */
function Passing({ line }: { line: LabLine }) {
  const { nodes, state, step } = line;
  const on = nodes.filter((node) => node.power).length;
  const what = step === 'swarm' || step === 'images' ? say(step) : nodes.length ? say('nodesRun', { a: on, b: nodes.length }) : '';
  return (
    <section class="notice-page" role="status">
      <h1>{say(state === 'stopping' ? 'stopping' : 'starting')}</h1>
      {state === 'starting' && <progress max={nodes.length + 2} value={on + (step === 'swarm' ? 1 : step === 'images' ? 2 : 0)} aria-label={say('starting')} />}
      <p class="muted">{state === 'starting' && what}&nbsp;</p>
    </section>
  );
}

export function Playground() {
  const lab = useMemo(() => new Lab(), []);
  useEffect(() => () => lab.stop(), [lab]);
  const line = lab.line.value;
  if (!line) return <section class="notice-page" role="status"><h1>{say('connecting')}</h1></section>;
  if (!line.available) {
    return (
      <section class="notice-page">
        <h1>{say('needsRoot')}</h1>
        <p>{say('needsRootWhy')}</p>
        <Command line="sudo panal ui" />
      </section>
    );
  }
  if (line.state === 'none') return <Beginning lab={lab} error={line.error || lab.refusal.value} />;
  if (line.state === 'up') return <Bench key={line.id} lab={lab} line={line} />;
  return <Passing line={line} />;
}
