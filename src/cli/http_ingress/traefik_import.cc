#include "cli/http_ingress/traefik_import.h"

#include <fmt/core.h>

#include <set>

#include "base/text.h"
#include "cli/http_ingress/traefik_file_template.h"
#include "cli/http_ingress/traefik_keys.h"
#include "cli/http_ingress/traefik_listeners.h"
#include "model/traefik_entry_points.h"
#include "model/traefik_label_syntax.h"
#include "model/traefik_templates.h"

namespace panal::cli {

namespace {

bool has_section(TraefikOptions options, const std::string& name) {
  return take_traefik_section(options, name);
}

class TraefikReader {
 public:
  TraefikReader(const TraefikFinder& finder, const TraefikDeployment& traefik)
      : finder_(finder), traefik_(traefik) {}

  Result<TraefikImport> read() && {
    if (traefik_.container_id.empty())
      out_.notes.push_back(traefik_.name +
                           " has no running task, so its files and certificates were not read.");
    TRYV(read_static_options());
    if (is_static_known_) {
      normalize_providers(options(), image_version());
      for (const std::string provider : {"providers.docker", "providers.swarm"})
        if (traefik_option(options(), provider) == "true")
          options().emplace(provider + ".defaultrule", kBuiltInDefaultRule);
      if (has_custom_default_rule(options()))
        options()[kDefaultRuleOption] =
            bind_template_variables(options().at(kDefaultRuleOption), traefik_.environment);
      publish_entry_points();
    }
    TRYV(read_dynamic_files());
    drop_unnamed_listeners(finder_.workloads(), options());
    add_deployment_facts();
    add_own_labels();
    TRYV(add_password_files());
    TRYV(read_certificates());
    return std::move(out_);
  }

 private:
  TraefikOptions& options() { return out_.options; }

  // Returns nullopt if the file does not exist. It checks the keys of `sections`, because Traefik keeps its
  // last valid configuration after an edit with a mistake.
  Result<std::optional<TraefikOptions>> read_options(const std::string& path,
                                                     std::initializer_list<std::string_view> sections) const {
    TRY(const auto bytes, finder_.read_file(traefik_, path));
    if (!bytes) return std::nullopt;
    auto parsed = parse_traefik_file(path, *bytes, traefik_.environment);
    if (!parsed) return fail(wrap("invalid file " + path + " in " + traefik_.name, parsed.error()));
    for (const std::string_view section : sections)
      if (const auto known = check_traefik_keys(*parsed, section); !known)
        return fail(
            Code::kInvalid,
            fmt::format(
                "invalid file {} in {}: {}: correct it, or import edited copies with --from none --file FILE",
                path, traefik_.name, known.error().message));
    return std::move(*parsed);
  }

  // Traefik uses only the first of its file, its flags and its environment.
  Result<> read_static_options() {
    const bool is_script = std::ranges::count(traefik_.command, "-c") > 0;
    TraefikOptions flags = is_script ? TraefikOptions{} : parse_traefik_flags(traefik_.command);
    std::vector<std::string> paths;
    if (flags.contains("configfile")) paths.push_back(flags.at("configfile"));
    for (const char* base : {"/etc/traefik/traefik", "/root/.config/traefik", "traefik"})
      for (const char* extension : {".toml", ".yaml", ".yml"}) paths.push_back(std::string(base) + extension);
    for (const std::string& path : paths) {
      TRY(auto file,
          read_options(path, {"entrypoints.", "providers.docker.", "providers.swarm.", "providers.file."}));
      if (!file) continue;
      options() = std::move(*file);
      // A file may be both the static and the dynamic one, but only a provider makes these keys count.
      for (const char* section : {"http", "tls", "tcp", "udp"}) take_traefik_section(options(), section);
      return {};
    }
    options() =
        flags.empty() && !is_script ? parse_traefik_environment(traefik_.environment) : std::move(flags);
    is_static_known_ = has_section(options(), "providers") || has_section(options(), "entrypoints");
    if (!is_static_known_)
      out_.notes.push_back(traefik_.name + " has no flags, file or variables that configure Traefik.");
    return {};
  }

  std::string image_version() const {
    const std::string tag = traefik_.image.substr(0, traefik_.image.find('@'));
    const std::string label = traefik_option(traefik_.labels, "org.opencontainers.image.version");
    const std::string version = label.empty() ? tag.substr(tag.rfind(':') + 1) : label;
    return version.substr(version.starts_with('v') ? 1 : 0);
  }

  void publish_entry_points() {
    if (!has_section(options(), "entrypoints")) options()["entrypoints.http.address"] = ":80";
    for (const std::string& name : traefik_section_names(options(), "entrypoints.")) {
      std::string& address = options()["entrypoints." + name + ".address"];
      const std::string inner_address = address;
      if (!traefik_.is_on_host_network && !address.ends_with("/udp"))
        address = published_address(name, address.substr(0, address.find('/')));
      add_listen_option(traefik_, name, inner_address, options());
    }
  }

  void add_own_labels() {
    const bool is_exposed = traefik_option(options(), "providers.docker.exposedbydefault") == "true" ||
                            traefik_option(options(), "providers.swarm.exposedbydefault") == "true";
    if (!parse_bool(traefik_option(traefik_.labels, "traefik.enable")).value_or(is_exposed)) return;
    if (const auto syntax = check_traefik_label_syntax(traefik_.labels); !syntax) {
      out_.notes.push_back("WARNING: the labels of " + traefik_.name +
                           " are not imported: " + syntax.error().message + ".");
      return;
    }
    // The dry run reports a default rule that fails.
    const TraefikOptions labels =
        apply_default_rule(options(), {traefik_.name, traefik_.labels, {"none"}, false, traefik_.engine})
            .value_or(traefik_.labels);
    for (const auto& [label, value] : labels)
      if (lower(label).starts_with("traefik.http.")) options().emplace(lower(label), value);
  }

  // The networks and hosts say how Traefik resolves the names in the URLs of servers.
  void add_deployment_facts() {
    TraefikFacts facts = read_traefik_facts(options());
    facts.has_version2 = true;
    facts.is_incomplete = traefik_.container_id.empty() || !is_static_known_;
    if (has_custom_default_rule(options())) facts.engine = traefik_.engine;

    facts.networks.clear();
    std::ranges::transform(traefik_.endpoints, std::back_inserter(facts.networks), &TraefikEndpoint::network);
    std::ranges::sort(facts.networks);
    if (facts.networks.empty()) facts.networks = {"none"};
    facts.hosts = traefik_.extra_hosts;
    if (traefik_.is_on_host_network) {
      facts.networks = {"host"};
      for (const char* name : {"127.0.0.1", "localhost"}) facts.hosts[name] = "host-gateway";
    }
    write_traefik_facts(facts, options());
  }

  std::string published_address(const std::string& name, const std::string& address) {
    const std::string port = address.substr(address.rfind(':') + 1);
    // Such an entry point may be on a VPN's interface in the container.
    const std::string host = address.substr(0, address.rfind(':'));
    if (traefik_.published.empty() && !host.empty() && host != "0.0.0.0" && host != "[::]") return address;
    if (host.starts_with("127.") || host == "[::1]" || host == "localhost") return "unpublished:" + port;
    std::string found;
    for (auto [it, end] = traefik_.published.equal_range(port); it != end; ++it)
      if (found != ":80" && found != ":443") found = it->second;
    const bool is_port_free = std::ranges::none_of(
        traefik_.published, [&port](const auto& entry) { return entry.second == ":" + port; });
    // A Traefik that publishes nothing, or that runs on other ports for a trial, still has the usual entry
    // points.
    if ((port == "80" || port == "443") && is_port_free && found != ":80" && found != ":443" &&
        (found.starts_with(':') || traefik_.published.empty())) {
      out_.notes.push_back(fmt::format(
          "The entry point {} is {} today. The ingress serves it on port {} of every address of every node.",
          name, found.empty() ? "not published" : "published on port " + found.substr(1), port));
      return ":" + port;
    }
    return found.empty() ? "unpublished:" + port : found;
  }

  Result<> read_dynamic_files() {
    std::vector<std::string> paths;
    if (const std::string directory = traefik_option(options(), "providers.file.directory");
        !directory.empty()) {
      TRY(paths, finder_.list_files(traefik_, directory));
      std::erase_if(paths, [](const std::string& path) {
        return !glob_match("*.toml", lower(path)) && !glob_match("*.yml", lower(path)) &&
               !glob_match("*.yaml", lower(path));
      });
    } else if (options().contains("providers.file.filename")) {
      paths = {options().at("providers.file.filename")};
    }
    for (const std::string& path : paths) {
      TRY(const auto read, read_options(path, {"http.", "tls."}));
      const TraefikOptions file = read.value_or(TraefikOptions{});
      if (!read) out_.notes.push_back("WARNING: " + traefik_.name + " lacks its file " + path + ".");
      add_definitions(file);
      for (const auto& certificate : read_named_certificates(file, file_reader())) {
        if (!certificate) return fail(certificate.error());
        out_.certificates.push_back(*certificate);
      }
    }
    return {};
  }

  // A router's name may have dots, so its rule shows where the name ends.
  static std::set<std::string> router_names(const TraefikOptions& file) {
    std::set<std::string> names;
    for (const auto& [key, value] : traefik_options_below(file, "http.routers."))
      if (key.ends_with(".rule")) names.insert(key.substr(0, key.rfind('.')));
    return names;
  }

  // If two files define a name, the first one counts as a whole.
  void add_definitions(const TraefikOptions& file) {
    for (const std::string& name : router_names(file))
      if (const std::string prefix = "http.routers." + name + "."; !options().contains(prefix + "rule"))
        for (const auto& [key, value] : traefik_options_below(file, prefix))
          options().emplace(prefix + key, value);
    for (const std::string kind :
         {"http.routers.", "http.middlewares.", "http.services.", "http.serverstransports.", "tls.options.",
          "tls.stores.", "tcp.routers.", "tcp.services.", "udp.routers."})
      for (const std::string& name : traefik_section_names(file, kind)) {
        if (!traefik_options_below(options(), kind + name + ".").empty()) continue;
        if (kind == "tls.options.") options()[kind + name] = "true";  // Its section may be empty.
        for (const auto& [key, value] : traefik_options_below(file, kind + name + "."))
          options()[fmt::format("{}{}.{}", kind, name, key)] = value;
      }
  }

  Result<> add_password_files() {
    std::vector<std::string> paths;
    for (const TraefikWorkload& workload : finder_.workloads())
      for (const auto& [label, value] : workload.labels)
        if (glob_match("traefik.http.middlewares.*.basicauth.usersfile", lower(label)))
          paths.emplace_back(trim(value));
    for (const auto& [key, value] : options())
      if (glob_match("http.middlewares.*.basicauth.usersfile", key)) paths.push_back(value);
    TraefikFacts facts = read_traefik_facts(options());
    for (const std::string& path : paths) {
      TRY(const auto content, finder_.read_file(traefik_, path));
      // A label may name any file, and only lines of passwords may become public settings.
      for (const std::string& line : split(content.value_or(""), '\n'))
        if (glob_match("*:$*$*", line) || glob_match("*:{SHA}*", line))
          append_line(facts.password_files[path], std::string(trim(line)));
    }
    write_traefik_facts(facts, options());
    return {};
  }

  static void append_line(std::string& text, const std::string& line) {
    if (!text.contains(line + "\n")) text += line + "\n";
  }

  // The reader returns an empty string for a file that is missing or not named.
  ReadTraefikFile file_reader() const {
    return [this](const std::string& path) -> Result<std::string> {
      if (path.empty()) return "";
      TRY(const auto content, finder_.read_file(traefik_, path));
      return content.value_or("");
    };
  }

  Result<> read_certificates() {
    std::set<std::string> paths;
    std::string ca_file = environment_value(traefik_.environment, "LEGO_CA_CERTIFICATES");
    for (const std::string& name : traefik_section_names(options(), "certificatesresolvers.")) {
      TraefikOptions acme = traefik_options_below(options(), "certificatesresolvers." + name + ".acme.");
      paths.insert(acme.emplace("storage", "acme.json").first->second);
      if (acme.contains("cacertificates")) ca_file = split(acme.at("cacertificates"), ',').front();
    }
    TRY(out_.acme_ca_bundle, read_pem_option(ca_file, file_reader()));
    for (const std::string& path : paths) {
      TRY(const auto bytes, finder_.read_file(traefik_, path));
      auto certificates = parse_acme_storage(bytes.value_or(""));
      if (!certificates)
        return fail(wrap("invalid file " + path + " in " + traefik_.name, certificates.error()));
      std::ranges::move(*certificates, std::back_inserter(out_.certificates));
    }
    return {};
  }

  const TraefikFinder& finder_;
  const TraefikDeployment& traefik_;
  TraefikImport out_;
  bool is_static_known_ = true;
};

// Returns nullopt if Traefik trusts no further range for the section "forwardedheaders" or "proxyprotocol".
std::optional<std::vector<std::string>> ranges_like_traefik(const TraefikImport& imported,
                                                            const IngressSettings& current,
                                                            const std::string& section,
                                                            std::vector<std::string> ranges) {
  const size_t known_count = ranges.size();
  for (const std::string& name : traefik_section_names(imported.options, "entrypoints.")) {
    const TraefikOptions entry = traefik_options_below(imported.options, "entrypoints." + name + ".");
    if (!entry_point_address(imported.options, name)) continue;
    // The user may have withdrawn the trust since the option was stored.
    const std::string key = fmt::format("entrypoints.{}.{}.trustedips", name, section);
    if (imported.is_stored &&
        traefik_option(current.traefik_options, key) == traefik_option(imported.options, key))
      continue;
    for (const std::string& range : split(traefik_option(entry, section + ".trustedips"), ','))
      if (!trim(range).empty() && std::ranges::count(ranges, trim(range)) == 0)
        ranges.emplace_back(trim(range));
  }
  return ranges.size() == known_count ? std::nullopt : std::optional(std::move(ranges));
}

}  // namespace

TraefikOptions TraefikImport::all_options() const {
  TraefikOptions all = options;
  all.insert(unfiltered_running_options.begin(), unfiltered_running_options.end());
  return all;
}

void TraefikImport::set_running_error(std::string message) {
  running_error = std::move(message);
  notes.push_back("WARNING: " + running_error);
}

void normalize_providers(TraefikOptions& options, std::string version) {
  if (parse_bool(take_traefik_option(options, "providers.docker.swarmmode")).value_or(false)) {
    for (const auto& [key, value] : traefik_options_below(options, "providers.docker."))
      options["providers.swarm." + key] = value;
    take_traefik_section(options, "providers.docker");
    options["providers.swarm"] = "true";
    version = "2";
  } else if (has_section(options, "providers.swarm")) {
    version = "3";
  }
  if (version == "2" || version == "3" || version.starts_with("2.") || version.starts_with("3."))
    options.emplace("core.defaultrulesyntax", "v" + version.substr(0, 1));

  if (!has_section(options, "providers")) return;
  for (const std::string section : {"providers.docker", "providers.swarm"}) {
    const bool is_on = has_section(options, section);
    options[section] = is_on ? "true" : "false";
    options.emplace(section + ".exposedbydefault", is_on ? "true" : "false");
  }
}

Result<TraefikImport> import_traefik(const TraefikFinder& finder, const TraefikDeployment& traefik) {
  return TraefikReader(finder, traefik).read();
}

IngressSettingsUpdate settings_like_traefik(TraefikImport& imported, const IngressSettings& current) {
  IngressSettingsUpdate update{
      .trusted_ranges = ranges_like_traefik(imported, current, "forwardedheaders", current.trusted_ranges),
      .proxy_protocol_ranges =
          ranges_like_traefik(imported, current, "proxyprotocol", current.proxy_protocol_ranges)};
  if (update.proxy_protocol_ranges)
    imported.notes.push_back("The PROXY protocol is turned on for " +
                             join(*update.proxy_protocol_ranges, ", ") +
                             ". Unlike in Traefik, its header is optional only if the list has a subnet.");
  if (has_section(imported.options, "accesslog")) update.access_log = true;
  return update;
}

}  // namespace panal::cli
