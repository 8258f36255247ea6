// The lab's sites: their list, the form that adds one, and the control that moves a machine.
import { useState } from 'preact/hooks';
import type { Lab, LabNode } from './lab';
import { msg } from './messages';
import { type LabSite, type SiteOptions, defaultSite } from './site';

function describeSite(site: LabSite): string {
  return [
    site.subnet,
    site.address ? msg(site.nat === 'random' ? 'behindRandomNat' : 'behindNat', { address: site.address }) : msg('noNat'),
    site.mtu !== defaultSite.mtu && `MTU ${site.mtu}`,
    site['no-fragments'] && msg('dropsFragments'),
    site['no-udp'] && msg('dropsUdp'),
  ].filter(Boolean).join(', ');
}

function AddSiteForm({ lab }: { lab: Lab }) {
  const [site, setSite] = useState(defaultSite);
  const change = (fields: Partial<SiteOptions>) => setSite((before) => ({ ...before, ...fields }));
  const submit = (event: Event) => {
    event.preventDefault();
    setSite(defaultSite);
    void lab.addSite(site);
  };
  return (
    <form class="add-site" onSubmit={submit}>
      <label>
        {msg('siteName')}
        <input
          class="field" required maxLength={32} value={site.name} autocomplete="off" autocapitalize="off" spellcheck={false}
          onInput={(event) => change({ name: event.currentTarget.value.trim() })}
        />
      </label>
      <label>
        MTU
        <input class="field" type="number" required min={576} max={1500} value={site.mtu || ''} onInput={(event) => change({ mtu: event.currentTarget.valueAsNumber })} />
      </label>
      <label><input type="checkbox" checked={site.nat === 'random'} onChange={(event) => change({ nat: event.currentTarget.checked ? 'random' : 'plain' })} />{msg('randomPorts')}</label>
      <label><input type="checkbox" checked={site['no-fragments']} onChange={(event) => change({ 'no-fragments': event.currentTarget.checked })} />{msg('noFragments')}</label>
      <label><input type="checkbox" checked={site['no-udp']} onChange={(event) => change({ 'no-udp': event.currentTarget.checked })} />{msg('noUdp')}</label>
      <button type="submit" class="button" data-key="site-add">{msg('addSite')}</button>
    </form>
  );
}

export function Sites({ lab, sites, machines }: { lab: Lab; sites: readonly LabSite[]; machines: readonly LabNode[] }) {
  const isRemovable = ({ name, nat }: LabSite) => nat !== 'none' && machines.every((machine) => machine.site !== name);
  return (
    <section class="sites" aria-label={msg('sites')}>
      <ul>
        {sites.map((site) => (
          <li key={site.name}>
            <b class="cut">{site.name}</b>
            <span class="muted small">{describeSite(site)}</span>
            <button type="button" class="quiet" data-key={`site-node-${site.name}`} aria-label={`${msg('addHere')}: ${site.name}`} onClick={() => void lab.add({ site: site.name })}>{msg('addHere')}</button>
            {isRemovable(site) && (
              <button type="button" class="quiet" data-key={`site-remove-${site.name}`} aria-label={`${msg('removeSite')}: ${site.name}`} onClick={() => void lab.removeSite(site.name)}>{msg('removeSite')}</button>
            )}
          </li>
        ))}
      </ul>
      <AddSiteForm lab={lab} />
    </section>
  );
}

export function SitePicker({ lab, sites, machine }: { lab: Lab; sites: readonly LabSite[]; machine: LabNode }) {
  return (
    <span class="site-picker small">
      <select
        class="field" aria-label={msg('siteOf', { node: machine.name })} value={machine.site} disabled={machine.unfinished}
        onChange={(event) => void lab.move(machine.name, event.currentTarget.value)}
      >
        {sites.map(({ name }) => <option key={name} value={name}>{name}</option>)}
      </select>
      <span class="muted">{machine.address}</span>
    </span>
  );
}
