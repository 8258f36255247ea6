"""DNS-01 with the providers of acme.sh, against pebble, BIND and a mock of two providers' APIs."""

import hmac
import os
import pathlib
import re
import shutil
import time

import cluster
from case import OwnClusterCase, _Case
from ingress.dns_servers import EMAIL, GLOBAL_KEY, IONOS_KEY, PUBLIC_ADDRESS, READ_ONLY_TOKEN, RFC2136, TOKEN, TSIG_SECRET, DnsServers, SplitDnsServers
from ingress.test_certificates import PORT, CertificateSteps
from pebble import ADDRESS, Pebble
from talk import until

# Neither half of this text is in another row of node.db.
WILDCARD_ROW = '[{"Host":"*.apps.example.org","PEM":"-----'
# A provider that reports what the helpers of acme.sh do for it, and what it can see.
PROBE = r"""
curl() { echo "$*" > /tmp/arguments; command curl "$@"; }
_get https://api.cloudflare.com/while-loading
dns_probe_add() {
  _saveaccountconf_mutable PROBE_Token "$PROBE_Token"
  [ "$(_readaccountconf_mutable PROBE_Token)" = "$PROBE_Token" ] && _err "saved as text"
  [ "$(printf text | _hmac sha256 00ff36 hex)" = "$PROBE_Short" ] && _err "short key"
  [ "$(printf text | _hmac sha1 "$(printf %0130d 7)" | _hex_dump | tr -d ' ')" = "$PROBE_Long" ] && _err "long key"
  _H1="Authorization: Bearer hidden"
  _post hidden "https://api.cloudflare.com/?hidden"
  [ "$(grep -c hidden /tmp/arguments)" = 0 ] && _err "clean arguments"
  [ ! -e /var ] && [ ! -e /run ] && [ ! -w /usr/bin ] && ! chown 1 /tmp/arguments 2> /dev/null && _err "confined"
  _err "token $PROBE_Token"
  return 0
}
"""


class ProviderSteps(CertificateSteps):
    def set_provider(self, name, credentials, domain="example.org", node=1):
        flags = ("--dns-provider", name, "--dns-credentials", "-", *(("--dns-test", domain) if domain else ()))
        return self.panal("ingress", "acme", *self.ca.flags, *flags, node=node, input=credentials.encode())

    def run_site(self, host, node=1):
        return self.cluster.docker("run", "-d", "--restart", "always", "--label", f"panal.ingress={host} port={PORT}", "hostname", node=node).check().line

    def database_has(self, text, node=1):
        files = b"".join(path.read_bytes() for path in pathlib.Path(self.cluster.host(node).data_root).glob("node.db*"))
        return text[:len(text) // 2].encode() in files or text[len(text) // 2:].encode() in files  # A page may end within the text.


class DnsProvidersTest(ProviderSteps, _Case):
    """One machine without a swarm, which has the archive's acme.sh in /usr/share."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster.Cluster(managers=1, workers=0, images=("hostname",))
        cls.cluster.host(1).has_debian_13_programs = True
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.dns = DnsServers(cls.cluster.switch).start()
        cls.ca = Pebble(cls.cluster.switch).start(rejected_nonces_percent=0, name_server=False)
        cls.dns.trust_on(cls.cluster.host(1))

    def tearDown(self):
        self.panal("ingress", "acme", "--off").check()

    def test_wrong_credentials_fail_in_the_command_and_leave_the_working_ones(self):
        self.assertIn("has created and removed", self.set_provider("cloudflare", f"CF_API_EMAIL={EMAIL}\nCF_API_KEY={GLOBAL_KEY}").check().out)
        for provider, credentials, domain, error in (
                ("cloudflare", "CF_DNS_API_TOKEN=wrong", "example.org", "has rejected the credentials"),
                ("cf", f"CF_Token={READ_ONLY_TOKEN}", "example.org", "Authentication error"),
                ("cloudflare", f"CF_DNS_API_TOKEN={TOKEN}", "example.net", 'invalid domain\nHTTP 200 {"result":[]'),
                ("cloudflare", f"CF_DNS_TOKEN={TOKEN}", "example.org", "unknown variable CF_DNS_TOKEN"),
                ("cloudflare", f"CF_Token={TOKEN}\nHTTPS_INSECURE=1", "example.org", "unknown variable HTTPS_INSECURE"),
                ("cloudflare", TOKEN, "example.org", "line 1 of the DNS credentials"),
                ("cloudfare", f"CF_Token={TOKEN}", "example.org", "no such provider"),
                ("hetzner", "HETZNER_API_KEY=key", "example.org", "use the provider hetznercloud"),
                ("dreamhost", "DH_API_KEY=wrong", "example.org", "use --dns-job"),
                ("rfc2136", RFC2136.replace("c2Vj", "AAAA"), "example.org", "BADSIG")):
            with self.subTest(error):
                self.assertFails(self.set_provider(provider, credentials, domain), error)
        self.assertIn("with the provider cloudflare", self.panal("ingress", "acme", "--dns-test", "example.org").check().out)
        self.assertEqual(self.dns.records("_acme-challenge.example.org"), [])
        self.assertTrue(self.database_has(GLOBAL_KEY))
        self.assertIn("HTTP-01", self.panal("ingress", "acme", "--dns-provider", "").check().out)
        self.assertFalse(self.database_has(GLOBAL_KEY))

    def test_rfc2136_follows_a_delegation_and_leaves_other_records(self):
        self.dns.add("_acme-challenge.apps.example.net", "CNAME", "challenges.example.net.")
        self.dns.add("challenges.example.net", "TXT", "other")
        without_aliases = RFC2136.replace("c2Vj", "AAAA") + "LEGO_DISABLE_CNAME_SUPPORT=true"
        self.assertFails(self.set_provider("rfc2136", without_aliases, "apps.example.net"),
                         "create _acme-challenge.apps.example.net at the DNS provider rfc2136: its script has failed")
        self.assertFails(self.set_provider("rfc2136", RFC2136, domain=None), "add --dns-test DOMAIN")
        self.addCleanup(self.cluster.docker, "rm", "-f", self.run_site("*.apps.example.net"))
        self.wait_certificate(1, "any.apps.example.net", self.internal_root())
        self.set_provider("rfc2136", RFC2136, domain=None).check()
        self.wait_certificate(1, "any.apps.example.net", self.ca.root)
        until(lambda: self.dns.records("challenges.example.net") == ['"other"'], "only the other record is left")
        self.assertNotIn(TSIG_SECRET, pathlib.Path(self.cluster.host(1).log).read_text())

    def install_local_copy(self):
        """Returns the host's /usr/local/share/acme.sh, which has no providers."""
        host = self.cluster.host(1)
        host.run_in("mount", "-t", "tmpfs", "none", "/usr/local/share").check()
        self.addCleanup(host.run_in, "umount", "/usr/local/share")
        copy = pathlib.Path(host.path("/usr/local/share/acme.sh"))
        (copy / "dnsapi").mkdir(parents=True)
        shutil.copy(host.path("/usr/share/acme.sh/acme.sh"), copy)
        return copy

    def test_the_newest_copy_is_used_and_a_failed_removal_is_a_warning(self):
        copy = self.install_local_copy()
        program = (copy / "acme.sh").read_text()
        script = pathlib.Path(self.cluster.host(1).path("/usr/share/acme.sh/dnsapi/dns_ionos.sh")).read_text()
        (copy / "dnsapi" / "dns_ionos.sh").write_text(script + 'dns_ionos_rm() { _err "not found"; return 1; }\n')

        def test_with_local_version(version, domain):
            (copy / "acme.sh").write_text(re.sub(r"(?m)^VER=.*", "VER=" + version, program))
            return self.set_provider("ionos", "IONOS_API_KEY=" + IONOS_KEY, domain).check()

        self.assertIn("has created and removed", test_with_local_version("3.1.1", "example.org").out)
        self.assertEqual(self.dns.records("_acme-challenge.example.org"), [])
        self.panal("ingress", "acme", "--off").check()
        done = test_with_local_version("10.0.0", "kept.example.org")
        self.assertRegex(done.err, r"WARNING: .*cannot remove _acme-challenge.kept.example.org .*a newer acme.sh than 10.0.0 may help.*\nnot found")
        self.assertNotIn("has created and removed", done.out)
        self.assertIn("with the provider ionos", self.panal("ingress", "acme").check().out)

    def test_a_script_is_confined_and_its_credentials_stay_text_and_secret(self):
        copy = self.install_local_copy()
        (copy / "dnsapi" / "dns_probe.sh").write_text(PROBE)
        short, long = hmac.digest(b"\0\xff\x36", b"text", "sha256"), hmac.digest(bytes(64) + b"\7", b"text", "sha1")
        done = self.set_provider("probe", f"PROBE_Token=it's $(echo a) `echo b` \\n *\nPROBE_Short={short.hex()}\nPROBE_Long={long.hex()}")
        self.assertFails(done, "rejected the credentials:\nsaved as text\nshort key\nlong key\nclean arguments\nconfined\ntoken [redacted]\n")

        (copy / "dnsapi" / "dns_loop.sh").write_text('curl() { echo " 200"; }; dns_loop_add() { while :; do _get "$LOOP_Token"; done; }')
        self.assertFails(self.set_provider("loop", "LOOP_Token=token"), "stopped after 100 requests")
        (copy / "dnsapi" / "dns_loop.sh").write_text('dns_loop_add() { while _contains org .; do _contains "$LOOP_Token" org; done; }')
        self.assertFails(self.set_provider("loop", "LOOP_Token=token"), "stopped an endless search")

        (copy / "dnsapi" / "dns_idle.sh").write_text('curl() { echo "bad key $IDLE_Token 200"; }; dns_idle_add() { _get url; }; dns_idle_rm() { :; }')
        done = self.set_provider("idle", "IDLE_Token=wrong-token").check()
        self.assertRegex(done.err, r"WARNING: the DNS credentials are not verified.*\nHTTP 200 bad key \[redacted\]")
        self.assertNotIn("has created", done.out)


class SplitDnsTest(ProviderSteps, OwnClusterCase):
    managers, workers, formed = 1, 0, False
    images = ()

    @classmethod
    def make_cluster(cls):
        made = super().make_cluster()
        made.host(1).has_debian_13_programs = True
        return made

    def test_a_record_is_found_in_the_public_zone(self):
        dns = SplitDnsServers(self.cluster.switch).start()
        self.ca = Pebble(self.cluster.switch).start(name_server=False)
        self.assertEqual(dns.records("ns.example.org", "A"), [ADDRESS])
        self.assertIn("has created and removed", self.set_provider("rfc2136", RFC2136.replace(ADDRESS, PUBLIC_ADDRESS)).check().out)


class SwarmDnsProviderTest(ProviderSteps, OwnClusterCase):
    managers, workers, formed = 1, 1, False
    images = ("hostname",)
    engine_flags = ("--log-level", "debug")

    def assert_secret(self, text, node):
        host = self.cluster.host(node)
        for path in ("/swarm", "/info", "/panal/ingress", "/panal/ingress/settings", f"/events?since=1&until={time.time():.3f}"):
            self.assertNotIn(text.encode(), host.api("GET", path).expect().body, path)
        self.assertNotIn(text, pathlib.Path(host.log).read_text())

    def test_the_credentials_follow_the_managers_through_init_a_new_leader_and_a_restore(self):
        dns = DnsServers(self.cluster.switch).start()
        self.ca = Pebble(self.cluster.switch).start(rejected_nonces_percent=0, name_server=False)
        for host in self.cluster.hosts:
            dns.trust_on(host)
        dns.add("*.example.org", "CNAME", "example.net.")  # as for dynamic DNS, which is no delegation
        self.set_provider("cloudflare", f'\ufeffexport CF_DNS_API_TOKEN="{TOKEN}"\r\nCF_API_EMAIL={EMAIL}\r\n').check()

        self.cluster.form_swarm()
        until(lambda: not self.database_has(TOKEN), "only the swarm has the credentials")
        self.run_site("*.example.org")
        self.wait_certificate(1, "any.example.org", self.ca.root)
        until(lambda: "cloudflare" in self.panal("ingress", "acme", node=2).check().out, "the worker has the settings")
        self.assertEqual(self.cluster.host(2).run_in("grep", "-rlF", "-D", "skip", TOKEN, self.cluster.host(2).data_root).out, "")
        self.assert_secret(TOKEN, node=1)

        self.docker("node", "promote", "node2").check()
        self.cluster.wait_manager(2)
        until(lambda: self.docker("node", "demote", "node1", node=2).code == 0, "node1 is demoted")
        until(lambda: not self.cluster.host(1).api("GET", "/info").json["Swarm"]["ControlAvailable"], "node1 is a worker", cluster.PATIENCE)
        self.route("apps", "*.apps.example.org", node=self.cluster.leader([2]))
        first = self.wait_certificate(2, "any.apps.example.org", self.ca.root)
        until(lambda: b"only managers have" in self.cluster.host(1).api("GET", "/panal/problems").body, "the wildcard has a problem", cluster.PATIENCE)
        self.panal("ingress", "renew", "any.example.org").check()
        self.run_site("*.apps.example.org/own")
        until(lambda: self.database_has(WILDCARD_ROW), "the worker stores the wildcard that its container uses", cluster.PATIENCE)

        backup = os.path.join(self.cluster.host(2).scratch, "backup")
        self.panal("swarm", "backup", backup, node=2).check()
        self.docker("swarm", "leave", "--force", node=2).check()
        self.panal("swarm", "restore", "--advertise-addr", self.cluster.address(2), backup, node=2).check()
        self.panal("ingress", "acme", "--dns-test", "example.org", node=2).check()

        rotated = "it's-$(echo new)-\\n"
        dns.accept_token(rotated)
        self.route("late", "*.late.example.org", node=2)
        self.assertIn("rejected the credentials: for details, run panal ingress acme --dns-test late.example.org",
                      self.wait_failure("*.late.example.org", node=2))
        self.assert_secret(TOKEN, node=2)
        self.panal("ingress", "acme", "--dns-credentials", "-", node=2, input=f"CF_DNS_API_TOKEN={rotated}".encode()).check()
        self.wait_certificate(2, "any.late.example.org", self.ca.root)
        self.assertEqual(self.wait_certificate(2, "any.apps.example.org", self.ca.root), first)

        self.cluster.power_off(2)
        self.cluster.power_off(1)
        self.cluster.power_on(1)
        self.assertEqual(self.wait_certificate(1, "any.apps.example.org", self.ca.root), first)
        self.docker("swarm", "leave", "--force").check()
        until(lambda: not self.database_has(WILDCARD_ROW), "the swarm's key is gone", cluster.PATIENCE)
