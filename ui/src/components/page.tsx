// The frame of a page: its heading, its tabs, and the small parts that all pages share.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { hrefOf } from '../state/addresses';
import type { NodeResource, Resource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { Icon } from './icon';

const msg = defineMessages({
  notFound: ['This page does not exist', 'Esta página no existe'],
  notFoundWhy: ['It may have been removed, or your role may not include it.', 'Puede que se haya borrado, o que tu rol no la incluya.'],
  home: ['Go to the projects', 'Ir a los proyectos'],
  loading: ['Loading…', 'Cargando…'],
  filter: ['Filter', 'Filtrar'],
  filterHint: ['Filter this page (press /)', 'Filtrar esta página (tecla /)'],
  missing: ['{node} is missing: {error}', 'Falta {node}: {error}'],
});

export interface Tab {
  /** The last segment of its address. */
  key: string;
  label: string;
  show: () => ComponentChildren;
}

export interface Link {
  label: string;
  href: string;
}

/** Returns the tabs that the user may see. */
export const tabsOf = (...tabs: (Tab | false | undefined)[]): Tab[] => tabs.filter((tab): tab is Tab => Boolean(tab));

export function NotFound() {
  return <section class="notice-page"><h1>{msg('notFound')}</h1><p class="muted">{msg('notFoundWhy')}</p><p><a href="#/">{msg('home')}</a></p></section>;
}

interface PageProps {
  title: string;
  parent?: Link | undefined;
  /** Follows the title on its line. */
  badge?: ComponentChildren;
  /** The line below the title. */
  summary?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, parent, badge, summary, actions, children }: PageProps) {
  useEffect(() => { document.title = `${title} \u00b7 Panal`; }, [title]);
  return (
    <div class="page">
      <header class="page-head">
        {parent && <a class="parent" href={parent.href}><Icon of="back" />{parent.label}</a>}
        <div class="page-title"><h1>{title}</h1>{badge}</div>
        {actions && <div class="page-actions">{actions}</div>}
        {summary && <div class="meta">{summary}</div>}
      </header>
      {children}
    </div>
  );
}

/** `base` is the address of the page, which shows the first tab. */
export function Tabs({ base, tabs, current }: { base: readonly string[]; tabs: readonly Tab[]; current: string }) {
  const shown = current ? tabs.find(({ key }) => key === current) : tabs[0];
  const bar = useRef<HTMLElement>(null);
  useEffect(() => {
    bar.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [shown?.key, tabs.length]);
  return (
    <>
      {tabs.length > 1 && (
        <nav class="page-tabs" ref={bar}>
          {tabs.map((tab) => <a key={tab.key} href={hrefOf(...base, tab.key)} aria-current={tab === shown ? 'page' : undefined}>{tab.label}</a>)}
        </nav>
      )}
      <div class="page-body" key={shown?.key}>{shown ? shown.show() : <p class="muted">{msg('notFound')}</p>}</div>
    </>
  );
}

/** Shows the error of a request, or that its first response is awaited. */
export function LoadState({ of: { value, error } }: { of: Resource<unknown> }) {
  if (error) return <p class="bad" role="alert">{error}</p>;
  return value === undefined ? <p class="muted loading">{msg('loading')}</p> : null;
}

/** Names the nodes whose part of a list is missing. */
export function MissingNodes({ of }: { of: readonly NodeResource<unknown>[] }) {
  return <>{of.map(({ node, error }) => error && <p key={node.id} class="bad small">{msg('missing', { node: node.name, error })}</p>)}</>;
}

export function FilterField() {
  const { filter } = useViewState();
  return (
    <input
      class="field filter" type="search" data-key="filter" placeholder={msg('filter')} title={msg('filterHint')} aria-label={msg('filterHint')}
      autocomplete="off" spellcheck={false} value={filter.value} onInput={(event) => { filter.value = event.currentTarget.value.trim(); }}
    />
  );
}

/** A list of names and values. It omits those without a value. */
export function Facts({ of }: { of: readonly (readonly [name: string, value: ComponentChildren])[] }) {
  const known = of.filter(([, value]) => (Array.isArray(value) ? value.length : value || value === 0));
  return <dl class="facts">{known.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>;
}
