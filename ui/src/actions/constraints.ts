// Evaluates placement constraints against a node's row.
import type { NodeRow } from '../state/rows';

const pattern = /^\s*([\w.-]+)\s*(==|!=)\s*(.*?)\s*$/;

function valueOf(node: NodeRow, key: string): string | undefined {
  const label = /^node\.labels\.(.+)$/i.exec(key)?.[1];
  if (label) return node.labels?.[label] ?? '';
  const attributes: Record<string, string | undefined> = {
    'node.id': node.id, 'node.hostname': node.name, 'node.role': node.role, 'node.platform.os': node.os, 'node.platform.arch': node.arch,
  };
  return attributes[key.toLowerCase()];
}

/** A constraint on an attribute that the row lacks counts as satisfied. */
export function satisfiesConstraint(constraint: string, node: NodeRow): boolean {
  const [, key = '', operator, wanted = ''] = pattern.exec(constraint) ?? [];
  const value = valueOf(node, key);
  if (value === undefined) return true;
  return (value.toLowerCase() === wanted.toLowerCase()) === (operator === '==');
}
