// The Lab page. It shows the start screen, the progress of starting or stopping, or the running lab.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Command } from '../components/command';
import { Workbench } from './workbench';
import { Lab, type LabState, type NetworkLayout, type Template, networkLayouts, templates } from './lab';
import './lab.css';
import { layoutOf, msg } from './messages';

const describeTemplate = ({ managers, workers }: Template): string =>
  [msg('managers', { n: managers }), workers ? msg('workers', { n: workers }) : ''].filter(Boolean).join(', ');

function StartScreen({ lab, error }: { lab: Lab; error: string }) {
  const [chosen, choose] = useState(0);
  const [layout, setLayout] = useState<NetworkLayout>('plain');
  const template = templates[chosen] ?? templates[0];
  return (
    <section class="notice-page lab-start">
      <h1>{msg('pitch')}</h1>
      <p>{msg('pitchWhy')}</p>
      <div class="choice" role="group" aria-label={msg('template')}>
        {templates.map((item, i) => (
          <button key={i} type="button" aria-pressed={i === chosen} onClick={() => choose(i)}>{describeTemplate(item)}</button>
        ))}
      </div>
      <div class="choice" role="group" aria-label={msg('network')}>
        {networkLayouts.map((item) => (
          <button key={item} type="button" aria-pressed={item === layout} onClick={() => setLayout(item)}>{layoutOf(item)}</button>
        ))}
      </div>
      <p><button type="button" class="button go" data-key="lab-up" onClick={() => template && void lab.up(template, layout)}>{msg('begin')}</button></p>
      {error && <p class="bad" role="alert">{error}</p>}
    </section>
  );
}

/** Shows progress while the lab starts or stops. */
function TransitionScreen({ labState }: { labState: LabState }) {
  const { nodes, state, step } = labState;
  const on = nodes.filter((node) => node.power).length;
  const status = step === 'swarm' || step === 'images' ? msg(step) : nodes.length ? msg('nodesRun', { a: on, b: nodes.length }) : '';
  return (
    <section class="notice-page" role="status">
      <h1>{msg(state === 'stopping' ? 'stopping' : 'starting')}</h1>
      {state === 'starting' && <progress max={nodes.length + 2} value={on + (step === 'swarm' ? 1 : step === 'images' ? 2 : 0)} aria-label={msg('starting')} />}
      <p class="muted">{state === 'starting' && status}&nbsp;</p>
    </section>
  );
}

export function LabView() {
  const lab = useMemo(() => new Lab(), []);
  useEffect(() => () => lab.stop(), [lab]);
  const labState = lab.state.value;
  if (!labState) return <section class="notice-page" role="status"><h1>{msg('connecting')}</h1></section>;
  if (!labState.available) {
    return (
      <section class="notice-page">
        <h1>{msg('needsRoot')}</h1>
        <p>{msg('needsRootWhy')}</p>
        <Command line="sudo panal ui" />
      </section>
    );
  }
  if (labState.state === 'none') return <StartScreen lab={lab} error={labState.error || lab.serverError.value} />;
  if (labState.state === 'up') return <Workbench key={labState.id} lab={lab} state={labState} />;
  return <TransitionScreen labState={labState} />;
}
