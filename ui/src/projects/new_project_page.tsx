// Starts a project from pasted text, uploaded files or a Git repository.
import { signal } from '@preact/signals';
import { token } from '../api/session';
import { navigate } from '../app/router';
import { Entry, Select } from '../components/fields';
import { Page, Tabs, tabsOf } from '../components/page';
import { hrefOf } from '../state/addresses';
import { isResponding } from '../state/cards';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import type { Draft } from './draft';
import { FollowForm } from './git';
import { operations } from './operations';
import { Progress } from './progress';
import type { SourceFile } from './project_api';
import { useProjects } from './project_list';
import { SourceEditor, saveDraft } from './source_editor';

const msg = defineMessages({
  title: ['New project', 'Proyecto nuevo'],
  projects: ['Projects', 'Proyectos'],
  files: ['From files', 'Desde archivos'],
  git: ['From Git', 'Desde Git'],
  name: ['Name', 'Nombre'],
  badName: ['Use lowercase letters, digits, - and _, starting with a letter or digit.', 'Usa minúsculas, dígitos, - y _, empezando por una letra o un dígito.'],
  taken: ['A project of this name exists.', 'Ya existe un proyecto con este nombre.'],
  place: ['Runs on', 'Se ejecuta en'],
  swarm: ['The swarm, as a stack', 'El swarm, como stack'],
});

const validName = /^[a-z0-9][a-z0-9_-]*$/;
const inSwarm = 'swarm';

/** They last as long as the draft. The place of this node is '', because its ID changes when the deployment creates a swarm. */
const fields = signal<{ name?: string; place?: string }>({});
token.subscribe(() => { fields.value = {}; });
const setName = (name: string) => { fields.value = { ...fields.value, name }; };
const setPlace = (place: string) => { fields.value = { ...fields.value, place }; };

function FromFiles() {
  const { cluster } = useViewState();
  const info = cluster.info.value;
  const isAdmin = cluster.rights.has('admin');
  const { name = '', place = isAdmin ? '' : inSwarm } = fields.value;
  const projects = useProjects().value;
  const isValid = validName.test(name);
  // A deployment lists its project before it has succeeded. Until then, the daemon decides.
  const isTaken = projects?.some(({ Name }) => Name === name) && ['done', 'unchanged', undefined].includes(operations.value.get(name)?.state);
  const target = { Name: projects && isValid && !isTaken ? name : '', NodeID: place === inSwarm ? '' : place };
  const nameAfter = ([file]: readonly SourceFile[]) => {
    const [, base = ''] = /^(.*)\.ya?ml$/.exec(file?.Name.toLowerCase() ?? '') ?? [];
    if (validName.test(base) && !base.includes('compose') && !fields.value.name) setName(base);
  };
  const onDeployed = (draft: Draft) => {
    saveDraft('', null);
    fields.value = {};
    if (place === inSwarm) saveDraft(name, draft);
    if (/^#\/(new|stacks$)/.test(location.hash)) navigate(hrefOf('projects', name));
  };
  const places = [...cluster.nodes.value.filter(isResponding).map((node) => [cluster.isLocal(node.id) ? '' : node.id, node.name] as const), [inSwarm, msg('swarm')] as const];
  return (
    <>
      <Progress name={name} />
      <SourceEditor target={target} source={{}} isNew isSwarm={place === inSwarm} onUpload={nameAfter} onDeployed={onDeployed}>
        <Entry label={msg('name')} value={name} change={setName} hint={cluster.rights.user.value?.Stacks?.join(', ') ?? ''} />
        {name && !isValid && <p class="bad small">{msg('badName')}</p>}
        {isTaken && <p class="bad small"><a href={hrefOf('projects', name)}>{msg('taken')}</a></p>}
        {isAdmin && info?.swarm === 'manager' && <Select label={msg('place')} value={place} options={places} change={setPlace} />}
      </SourceEditor>
    </>
  );
}

export function NewProjectPage({ tab }: { tab: string }) {
  const { rights } = useViewState().cluster;
  const tabs = tabsOf(
    { key: 'files', label: msg('files'), show: () => <FromFiles /> },
    rights.has('admin') && { key: 'git', label: msg('git'), show: () => <FollowForm close={() => navigate('#/')} /> },
  );
  return <Page title={msg('title')} parent={{ label: msg('projects'), href: '#/' }}><Tabs base={['new']} tabs={tabs} current={tab} /></Page>;
}
