// The search that Ctrl+K opens. It finds pages, projects, services, containers, nodes and sites by name.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useProjects } from '../projects/project_list';
import { storageTabs } from '../resources/storage_page';
import { settingsTabs } from '../settings/settings_page';
import { containerHref, hrefOf } from '../state/addresses';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { sectionTitle, sectionsOf } from './pages';
import { navigate } from './router';

const msg = defineMessages({
  search: ['Search projects, containers, nodes and pages', 'Buscar proyectos, contenedores, nodos y páginas'],
  results: ['Results', 'Resultados'],
  nothing: ['Nothing has that name.', 'Nada tiene ese nombre.'],
  page: ['page', 'página'],
  project: ['project', 'proyecto'],
  service: ['service', 'servicio'],
  container: ['container on {node}', 'contenedor en {node}'],
  node: ['node', 'nodo'],
  site: ['site', 'sitio'],
});

interface Result {
  name: string;
  kind: string;
  href: string;
}

const maxResults = 12;

function resultsOf(cluster: Cluster): Result[] {
  const { Workloads = [], Sites = [] } = cluster.status.report.value ?? {};
  const tabs = [['storage', storageTabs(cluster)], ['settings', settingsTabs(cluster)]] as const;
  return [
    ...cluster.services.value.filter(({ mode }) => mode !== 'container').map(({ id, name }) => ({ name, kind: msg('service'), href: hrefOf('services', id) })),
    ...Workloads.filter(({ Type }) => Type === 'container').map(({ Name, Node, NodeID }) => ({
      name: Name, kind: msg('container', { node: Node }), href: containerHref(NodeID || 'self', Name),
    })),
    ...cluster.nodes.value.map(({ id, name }) => ({ name, kind: msg('node'), href: hrefOf('nodes', id) })),
    ...Sites.map(({ Route }) => ({ name: Route, kind: msg('site'), href: hrefOf('sites') })),
    ...sectionsOf(cluster).map((section) => ({ name: sectionTitle(section), kind: msg('page'), href: hrefOf(section) })),
    ...tabs.flatMap(([section, all]) => all.map(({ key, label }) => ({ name: label, kind: msg('page'), href: hrefOf(section, key) }))),
  ];
}

/** Names that start with the term come first. */
function match(all: readonly Result[], term: string): Result[] {
  const position = ({ name }: Result) => name.toLowerCase().indexOf(term);
  return [...all.filter((result) => position(result) === 0), ...all.filter((result) => position(result) > 0)].slice(0, maxResults);
}

export function Search({ close }: { close: () => void }) {
  const { cluster } = useViewState();
  const dialog = useRef<HTMLDialogElement>(null);
  const [term, setTerm] = useState('');
  const [index, setIndex] = useState(0);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const projects = (useProjects().value ?? []).map(({ key, Name }) => ({ name: Name, kind: msg('project'), href: hrefOf('projects', key) }));
  const found = match([...projects, ...resultsOf(cluster)], term.trim().toLowerCase());
  const open = (result: Result | undefined) => {
    if (!result) return;
    dialog.current?.close();
    navigate(result.href);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined || !found.length) return;
    event.preventDefault();
    if (step) setIndex((index + step + found.length) % found.length);
    else open(found[index]);
  };
  return (
    <dialog class="search-dialog" ref={dialog} aria-label={msg('search')} onClose={close} onClick={(event) => event.target === dialog.current && dialog.current?.close()}>
      <input
        class="field" role="combobox" aria-expanded aria-controls="search-results" aria-activedescendant={`result-${index}`} aria-label={msg('search')} placeholder={msg('search')}
        autocomplete="off" autocapitalize="off" spellcheck={false} value={term} onKeyDown={onKeyDown} onInput={(event) => { setTerm(event.currentTarget.value); setIndex(0); }}
      />
      <ul id="search-results" role="listbox" aria-label={msg('results')}>
        {found.map((result, i) => (
          <li key={i} id={`result-${i}`} role="option" aria-selected={i === index} onClick={() => open(result)}>
            <span class="cut">{result.name}</span><span class="muted small">{result.kind}</span>
          </li>
        ))}
      </ul>
      {!found.length && <p class="muted">{msg('nothing')}</p>}
    </dialog>
  );
}
