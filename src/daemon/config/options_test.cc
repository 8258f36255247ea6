#include "daemon/config/options.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <set>

#include "base/fd.h"

namespace panal {
namespace {

// A configuration file that is deleted on destruction.
struct TempConfigFile {
  explicit TempConfigFile(const std::string& text)
      : path("/tmp/panal-options-" + std::to_string(::getpid()) + ".json") {
    CHECK(write_file(path, text));
  }
  ~TempConfigFile() { ::unlink(path.c_str()); }
  std::string path;
};

Result<DaemonOptions> parse_with_config(const std::string& config, std::vector<std::string> flags = {}) {
  const TempConfigFile file(config);
  flags.insert(flags.begin(), {"--config-file", file.path});
  return parse_options(flags);
}
std::string error_of(const Result<DaemonOptions>& options) {
  return options ? ""
                 : options.error().message.substr(options.error().message.find(".json: ") == std::string::npos
                                                      ? 0
                                                      : options.error().message.find(".json: ") + 7);
}

}  // namespace

TEST_CASE("an action flag can be set to false") {
  CHECK(parse_with_config("{}", {"--remove-firewall-rules"}).value().remove_firewall_rules);
  CHECK(!parse_with_config("{}", {"--remove-firewall-rules=false"}).value().remove_firewall_rules);
  CHECK(error_of(parse_with_config("{}", {"--validate=maybe"})) ==
        "the value of --validate must be true or false");
}

TEST_CASE("--validate rejects a malformed metrics-addr, which does not prevent a start") {
  for (const std::string address : {"9323", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:65536", "[::1", "::1"}) {
    const std::string config = R"({"metrics-addr": ")" + address + R"("})";
    CHECK(error_of(parse_with_config(config, {"--validate"})) ==
          "metrics-addr \"" + address + "\" is not in the form IP:PORT");
    CHECK(parse_with_config(config));
  }
  for (const char* address : {"", "127.0.0.1:9323", "[::1]:9323", ":9323", "localhost:9323"})
    CHECK(parse_with_config("{}", {"--validate", "--metrics-addr", address}));
}

TEST_CASE("a host without a scheme gets one") {
  const auto options = parse_with_config(R"({"hosts": ["/run/a.sock", "fd"]})");
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->hosts == std::vector<std::string>{"unix:///run/a.sock", "fd://"});
}

TEST_CASE("the configuration file accepts Docker's keys") {
  const auto options = parse_with_config(
      R"({"hosts": ["unix:///run/a.sock", "fd://"], "data-root": "/data", "exec-root": "/run/x", "debug": true, "labels": ["a=b"],
    "registry-mirrors": ["https://mirror:5000"], "insecure-registries": ["reg:5000", "10.0.0.0/8"], "log-driver": "local", "log-opts": {"max-size": "1m"},
    "dns": ["10.0.0.53", "2001:db8::53"], "dns-opts": ["ndots:1"], "dns-search": ["example.org"], "mtu": 1400, "icc": false, "bip": "10.9.0.1/24", "fixed-cidr": "10.9.0.128/25",
    "default-address-pools": [{"base": "10.10.0.0/16", "size": 24}], "default-shm-size": "128M", "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 10, "Hard": 20}},
    "init": true, "no-new-privileges": true, "shutdown-timeout": 3, "max-concurrent-downloads": 7, "userland-proxy": false, "iptables": true, "storage-driver": "overlay2",
    "live-restore": false, "features": {"containerd-snapshotter": false}, "exec-opts": ["native.cgroupdriver=cgroupfs"], "experimental": false})");
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->hosts == std::vector<std::string>{"unix:///run/a.sock", "fd://"});
  CHECK(options->level() == log::Level::kDebug);
  CHECK(options->registry_mirrors == std::vector<std::string>{"https://mirror:5000/"});
  CHECK(options->log_opts.at("max-size") == "1m");
  CHECK(options->default_shm_size == 128 << 20);
  CHECK(options->default_ulimits.at("nofile").hard == 20);
  CHECK(options->default_address_pools.at(0).size == 24);
  CHECK(options->pidfile == "/run/x/panald.pid");
  CHECK(!options->live_restore);
  CHECK(!options->icc);
}

TEST_CASE("flags set the same options as the file") {
  const auto options = parse_with_config(
      "", {"-H", "unix:///a", "--host=tcp://127.0.0.1", "--tlsverify", "-D", "--label", "a=b", "--label=c=d",
           "--log-opt", "max-file=3", "--default-address-pool", "base=10.0.0.0/8,size=26", "--default-ulimit",
           "nofile=1024:2048", "--default-ulimit=core=0", "--default-shm-size=1g", "--live-restore=false",
           "--mtu=9000"});
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->hosts == std::vector<std::string>{"unix:///a", "tcp://127.0.0.1:2376"});
  CHECK(options->tls);
  CHECK(options->labels.size() == 2);
  CHECK(options->log_opts.at("max-file") == "3");
  CHECK(options->default_ulimits.at("nofile").soft == 1024);
  CHECK(options->default_ulimits.at("core").hard == 0);
  CHECK(options->default_shm_size == 1 << 30);
  CHECK(options->mtu == 9000);
  CHECK(parse_options({"--userns-remap", "1000:1000"})->userns_remap == "1000:1000");
}

TEST_CASE("unknown and conflicting settings fail with Docker's messages") {
  CHECK(error_of(parse_with_config(R"({"debug": true, "hots": [], "foo": 1})")) ==
        "the following directives don't match any configuration option: hots, foo");
  CHECK(error_of(parse_with_config(R"({"labels": ["a=b"], "mtu": 9})", {"--label", "c=d"})) ==
        "the following directives are specified both as a flag and in the configuration file: labels: (from "
        "flag: [c=d], from file: [a=b])");
  CHECK(error_of(parse_with_config("[1]")) == "the configuration must be a JSON object");
  CHECK(error_of(parse_with_config("{")).starts_with("invalid JSON: "));
  CHECK(error_of(parse_with_config(R"({"debug": "yes"})")) == "invalid JSON: field debug must be a boolean");
  CHECK(error_of(parse_with_config("{\"labels\": [\"" + std::string(2 << 20, 'x') + "\"]}"))
            .find("exceeds the size limit") != std::string::npos);
  CHECK(error_of(parse_options({"--config-file", "/nowhere/daemon.json"}))
            .find("open /nowhere/daemon.json: no such file or directory") != std::string::npos);
  CHECK(error_of(parse_with_config("", {"--nonsense"})) == "unknown flag: --nonsense");
  CHECK(error_of(parse_with_config("", {"--mtu", "x"})) ==
        "invalid argument \"x\" for \"--mtu\" flag: strconv.ParseInt: parsing \"x\": invalid syntax");
  CHECK(parse_with_config(" \n"));
}

TEST_CASE("unsupported security settings are rejected by name") {
  for (const auto& [config, name] :
       {std::pair{R"({"default-gateway": "192.0.2.1"})", "default-gateway=192.0.2.1"},
        {R"({"bridge": "br0"})", "bridge=br0"},
        {R"({"selinux-enabled": true})", "selinux-enabled=true"},
        {R"({"authorization-plugins": ["opa"]})", "authorization-plugins=[opa]"},
        {R"({"storage-opts": ["overlay2.size=10G"]})", "storage-opts=overlay2.size=10G"},
        {R"({"builder": {"entitlements": {"network-host": false}}})",
         "builder.entitlements.network-host=false"}}) {
    const auto options = parse_with_config(config);
    REQUIRE(!options);
    CHECK(options.error().code == Code::kUnsupported);
    CHECK_MESSAGE(options.error().message.starts_with(name), options.error().message);
  }
  CHECK(
      error_of(parse_with_config(
          R"({"runtimes": {"kata": {"runtimeType": "io.containerd.kata.v2"}}, "default-runtime": "kata"})")) ==
      "specified default runtime 'kata' does not exist");
}

TEST_CASE("the firewall settings are accepted, and iptables=false warns that ports are still published") {
  const auto options =
      parse_with_config(R"({"iptables": false, "ip-forward": false})", {"--ip-forward-no-drop"});
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK((!options->iptables && options->ip6tables && !options->ip_forward && options->ip_forward_no_drop));
  REQUIRE(options->warnings.size() == 1);
  CHECK(options->warnings[0].starts_with("iptables=false: Panal does not change the host's firewall"));
}

TEST_CASE("a syntax error in the settings names its line and cause") {
  CHECK(error_of(parse_with_config("\n{\n  \"debug\": true,\n}")) ==
        "invalid JSON: a comma is not allowed before '}' (line 3)");
  CHECK(error_of(parse_with_config("{\"dns\": [\"192.0.2.1\",]}")) ==
        "invalid JSON: a comma is not allowed before ']' (line 1)");
  for (const auto* text : {"\n# note\n{}", "{\n// note\n}", "{\"debug\":\ntrue /* note */}", "{}\n// note"})
    CHECK(error_of(parse_with_config(text)) == "invalid JSON: comments are not allowed (line 2)");
  CHECK(error_of(parse_with_config("{\"debug\": true\n\"init\": true}")) ==
        "invalid JSON: invalid character '\"' after object key:value pair (line 2)");
  CHECK(error_of(parse_with_config("{\"a\\")) == "invalid JSON: unexpected EOF (line 1)");
}

TEST_CASE("settings with which dockerd starts do not stop the daemon") {
  const auto options = parse_with_config(
      R"({"registry-mirror": ["https://mirror.example"], "default-stop-timeout": 30, "deprecated-key-path": "/key",
    "nri-opts": {"enable": false, "plugin-path": "/opt/nri"}, "features": {"buildkit": false},
    "default-address-pools": [{"base": "2001:db8::/56", "size": 64}, {"base": "10.9.0.0/16", "size": 24}]})");
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->warnings.size() == 4);
  CHECK(options->warnings[0] ==
        "registry-mirror has no effect: in the configuration file, the key is registry-mirrors");
  CHECK(options->registry_mirrors.empty());
  CHECK(options->default_address_pools.size() == 2);

  CHECK(parse_with_config("", {"--nri-opts", "enable=false"}));
  CHECK(!parse_with_config("", {"--nri-opts", "plugin-path=/opt/nri,enable"}));
  CHECK(!parse_with_config(R"({"nri-opts": {"enable": true}})"));
}

TEST_CASE("other unsupported settings cause warnings") {
  const auto options = parse_with_config(
      R"({"exec-opts": ["native.cgroupdriver=systemd"], "storage-driver": "btrfs", "ipv6": true,
    "fixed-cidr-v6": "2001:db8:1::/64", "runtimes": {"nvidia": {"path": "nvidia-container-runtime", "args": []}},
    "default-runtime": "nvidia", "metrics-addr": "127.0.0.1:9323", "experimental": true, "userland-proxy": true,
    "features": {"containerd-snapshotter": true}, "builder": {"gc": {"enabled": true}}, "cgroup-parent": "a-b.slice",
    "log-driver": "splunk", "log-opts": {"splunk-url": "https://192.0.2.1:1"}, "storage-opts": ["overlay2.override_kernel_check=true"],
    "proxies": {"http-proxy": "http://proxy:3128", "no-proxy": "localhost"}, "host-gateway-ip": "192.0.2.7",
    "default-network-opts": {"bridge": {"com.docker.network.driver.mtu": "1450"}}})");
  REQUIRE_MESSAGE(options, error_of(options));
  std::set<std::string> warned;
  for (const auto& warning : options->warnings) warned.insert(warning.substr(0, warning.find_first_of("= ")));
  CHECK(warned == std::set<std::string>{"builder", "default-runtime", "exec-opts", "feature", "log-driver",
                                        "runtimes", "storage-driver", "storage-opts", "userland-proxy"});
  CHECK(options->warnings.back().size() < 400);
  CHECK(std::ranges::find(options->warnings,
                          "exec-opts=[native.cgroupdriver=systemd] has no effect: the cgroup "
                          "driver is cgroupfs") != options->warnings.end());
  CHECK(options->default_runtime == "runc");
  CHECK(options->log_driver == "json-file");
  CHECK(options->log_opts.empty());
  CHECK(options->ipv6);
  CHECK(options->metrics_addr == "127.0.0.1:9323");
  CHECK(options->http_proxy == "http://proxy:3128");
  CHECK(options->no_proxy == "localhost");
  CHECK(options->host_gateway_ips == std::vector<std::string>{"192.0.2.7"});
  CHECK(options->cgroup_parent == "/a.slice/a-b.slice");
  CHECK(options->default_network_opts.at("bridge").at("com.docker.network.driver.mtu") == "1450");
  CHECK(parse_with_config("{}", {"--default-network-opt", "bridge=com.docker.network.driver.mtu=1450"})
            ->default_network_opts == options->default_network_opts);
  CHECK(parse_with_config(
            R"({"iptables": true, "userland-proxy": false, "exec-opts": ["native.cgroupdriver=cgroupfs"]})")
            ->warnings.empty());
}

TEST_CASE("short flags take attached values and form groups, as dockerd's do") {
  const auto options = parse_with_config(
      "", {"-H=unix:///run/a.sock", "-Hunix:///run/b.sock", "-G=root", "-Dl", "WARNING", "-soverlay2", "-r",
           "--feature", "cdi=false", "--feature=buildkit=0", "--bip6", "fd00:5::1/64"});
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->hosts == std::vector<std::string>{"unix:///run/a.sock", "unix:///run/b.sock"});
  CHECK(options->group == "root");
  CHECK(options->debug);
  CHECK(options->log_level == "warn");
  CHECK(options->cdi_spec_dirs.empty());
  CHECK(options->fixed_cidr_v6 == "fd00:5::/64");
  CHECK(options->warnings.empty());
  CHECK(parse_with_config("", {"--feature", "cdi"})->features.at("cdi"));
  CHECK(parse_with_config("", {"-H", "unix://"})->hosts ==
        std::vector<std::string>{"unix:///var/run/panal.sock"});
  CHECK(!parse_with_config("", {"-D=false"})->debug);
  CHECK(error_of(parse_with_config("", {"-Dx"})) == "unknown flag: -x");
  CHECK(error_of(parse_with_config("", {"-Dl"})) == "flag needs an argument: -l");
}

TEST_CASE("additional runtimes are registered by name") {
  const auto options = parse_with_config(
      R"({"runtimes": {"typed": {"runtimeType": "io.containerd.runc.v2", "options": {"BinaryName": "/bin/sh"}},
    "wrapped": {"path": "sh", "runtimeArgs": ["-x"]}, "walled": {"path": "/no/runsc"}}, "default-runtime": "walled"})");
  REQUIRE_MESSAGE(options, error_of(options));
  CHECK(options->runtime_programs.at("typed") == NamedRuntime{"typed", "/bin/sh", {}});
  CHECK(options->runtime_programs.at("wrapped") == NamedRuntime{"wrapped", "sh", {"-x"}});
  CHECK(options->default_runtime == "walled");  // Containers fail instead of starting without the sandbox.
  CHECK(options->warnings ==
        std::vector<std::string>{"runtimes=walled has no effect: the executable /no/runsc was not found"});
  CHECK(parse_with_config("", {"--add-runtime", "mine=/bin/sh", "--default-runtime=mine"})
            ->runtime_programs.at("mine")
            .path == "/bin/sh");
  for (const auto& [runtime, message] :
       {std::pair{R"({"x": {}})", "runtime x: either a runtimeType or a path must be configured"},
        {R"({"x": {"path": "a", "runtimeType": "b"}})",
         "runtime x: cannot configure both path and runtimeType for the same runtime"},
        {R"({"runc": {"path": "a"}})", "runtime name 'runc' is reserved"}})
    CHECK(error_of(parse_with_config("{\"runtimes\": " + std::string(runtime) + "}")) == message);
}

TEST_CASE("a configuration file may be UTF-16 but not Latin-1") {
  CHECK(error_of(parse_with_config("{\n \"labels\": [\"ort=K\xf6ln\"]}")) ==
        "line 2, column 19: byte 0xf6 is not valid UTF-8: save the file with UTF-8 encoding");
  CHECK(parse_with_config(std::string("\xff\xfe{\0}\0", 6)));
}

TEST_CASE("CDI specification directories can be set or disabled") {
  using Dirs = std::vector<std::string>;
  const Dirs defaults{"/etc/cdi", "/var/run/cdi"};
  CHECK(parse_with_config("{}")->cdi_spec_dirs == defaults);
  CHECK(parse_with_config(R"({"features": {"cdi": true}})")->cdi_spec_dirs == defaults);
  CHECK(parse_with_config("{}", {"--cdi-spec-dir=/a", "--cdi-spec-dir", "/b"})->cdi_spec_dirs ==
        Dirs{"/a", "/b"});
  CHECK(parse_with_config("{}", {"--cdi-spec-dir="})->cdi_spec_dirs.empty());
  CHECK(parse_with_config(R"({"cdi-spec-dirs": []})")->cdi_spec_dirs.empty());
  CHECK(parse_with_config(R"({"features": {"cdi": false}})", {"--cdi-spec-dir=/a"})->cdi_spec_dirs.empty());
}

TEST_CASE("invalid values are rejected") {
  CHECK(error_of(parse_with_config(R"({"labels": ["nope"]})")) == "bad attribute format: nope");
  CHECK(error_of(parse_with_config(R"({"labels": ["a=1", "a=2"]})")) == "conflict labels for a=1 and a=2");
  CHECK(error_of(parse_with_config(R"({"dns": ["1.2.3"]})")) == "1.2.3 is not an ip address");
  CHECK(error_of(parse_with_config(R"({"dns-search": ["a b"]})")) == "a b is not a valid domain");
  CHECK(error_of(parse_with_config(R"({"mtu": -1})")) == "invalid default MTU: -1");
  CHECK(error_of(parse_with_config(R"({"log-level": "loud"})")) == "invalid logging level: loud");
  CHECK(error_of(parse_with_config(R"({"log-format": "xml"})")) == "invalid log format: xml");
  CHECK(error_of(parse_with_config(R"({"max-concurrent-downloads": -1})")) ==
        "invalid max concurrent downloads: -1");
  CHECK(error_of(parse_with_config(R"({"default-runtime": "kata"})")) ==
        "specified default runtime 'kata' does not exist");
  CHECK(error_of(parse_with_config(R"({"default-address-pools": [{"base": "10.0.0.0/24", "size": 16}]})")) ==
        "invalid size 16 for the address pool 10.0.0.0/24: it must be from 24 to 30");
  for (const char* bip : {"10.0.0.0/24", "10.0.0.255/24", "10.0.0.1", "fd00::1/64"})
    CHECK(!parse_with_config("{\"bip\": \"" + std::string(bip) + "\"}"));
  CHECK(error_of(parse_with_config(R"({"data-root": "var"})")) == "not an absolute path: var");
  CHECK(error_of(parse_with_config(R"({"disk-watermark": 0})")) ==
        "invalid disk-watermark 0: it must be a percentage from 1 to 100");
}

TEST_CASE("TCP without TLS requires allow-plain-tcp") {
  const auto result = parse_with_config(R"({"hosts": ["tcp://0.0.0.0:2375"]})");
  REQUIRE(!result);
  CHECK(result.error().message.starts_with("listening on tcp://0.0.0.0:2375 without TLS is refused"));
  CHECK(parse_with_config(R"({"hosts": ["tcp://0.0.0.0:2375"], "allow-plain-tcp": true})"));
  CHECK(parse_with_config(R"({"hosts": [":2376"], "tls": true})")->hosts[0] == "tcp://127.0.0.1:2376");
  CHECK(parse_with_config(R"({"hosts": ["tcp://[::1]"], "tlsverify": true})")->hosts[0] ==
        "tcp://[::1]:2376");
  for (const char* host :
       {"udp://1.2.3.4:1", "tcp://1.2.3.4:99999", "tcp://name:1", "unix://relative", "npipe:////./pipe/x"})
    CHECK(!parse_with_config("{\"tls\": true, \"hosts\": [\"" + std::string(host) + "\"]}"));
}

TEST_CASE("a reload merges the file with the original flags") {
  auto file = std::make_unique<TempConfigFile>(R"({"labels": ["a=1"]})");
  const auto options = parse_options({"--config-file", file->path, "--mtu", "1400"});
  REQUIRE(options);
  CHECK(write_file(file->path, R"({"labels": ["a=2"], "debug": true})"));
  const auto reloaded = reread_options(*options);
  REQUIRE(reloaded);
  CHECK(reloaded->labels == std::vector<std::string>{"a=2"});
  CHECK(reloaded->mtu == 1400);
  CHECK(write_file(file->path, R"({"mtu": 1300})"));
  CHECK(!reread_options(*options));
}

}  // namespace panal
