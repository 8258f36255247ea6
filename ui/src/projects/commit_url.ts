/** Returns a commit's page, as GitHub, GitLab and Forgejo address it, or '' if the repository has no web address. */
export function commitUrl(address: string, commit: string): string {
  const repository = address.replace(/#.*/, '').replace(/(\.git)?\/?$/, '');
  const [, origin, path] = /^(https?:\/\/[^/@]+)\/(.+)$/.exec(repository) ?? [];
  if (origin) return `${origin}/${path}/commit/${commit}`;
  const [, host, sshPath] = /^ssh:\/\/(?:[^/@]+@)?([\w.-]+)(?::\d+)?\/(.+)$/.exec(repository) ?? /^[\w.-]+@([\w.-]+):([^/].*)$/.exec(repository) ?? [];
  return host ? `https://${host}/${sshPath}/commit/${commit}` : '';
}
