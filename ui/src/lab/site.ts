// The sites of a lab. The mock also imports this module, so it must not depend on the browser.

/** The arguments of `panal lab site add`. */
export interface SiteOptions {
  name: string;
  nat: 'none' | 'plain' | 'random';
  mtu: number;
  'no-fragments': boolean;
  'no-udp': boolean;
}

export const defaultSite: SiteOptions = { name: '', nat: 'plain', mtu: 1500, 'no-fragments': false, 'no-udp': false };

/** The site at which machines start. */
export const lanSite = 'lan';

export interface LabSite extends SiteOptions {
  subnet: string;
  /** The public address of the site's router. The built-in sites have none. */
  address?: string;
}
