// Implements `panal ingress traefik`, which switches from Traefik to the ingress.
#include <fmt/core.h>

#include <cstdio>
#include <thread>

#include "base/fd.h"
#include "base/json_path.h"
#include "base/text.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/problems.h"
#include "cli/http_ingress/traefik_acme.h"
#include "cli/http_ingress/traefik_keys.h"
#include "cli/http_ingress/traefik_listeners.h"
#include "cli/http_ingress/traefik_sites.h"
#include "client/containers.h"
#include "client/floating_address.h"
#include "client/ingress.h"
#include "client/swarm.h"
#include "model/ingress_status.h"
#include "model/traefik_entry_points.h"
#include "model/traefik_templates.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxAcmeStorageBytes = 32 << 20;
constexpr std::chrono::seconds kProxyStopTimeout{30};

// The preview checks the options of middlewares and routers, but not these.
constexpr const char* kTraefikSwitches[] = {"providers.docker", "providers.swarm", ".exposedbydefault",
                                            ".asdefault", ".insecureskipverify"};

constexpr Flag kTraefikFlags[] = {
    {"dry-run", 0, FlagType::kBool,
     "List whether each site would be served and what to check in the setup, and change nothing"},
    {"file", 0, FlagType::kStringList,
     "Also import a local file of Traefik: a YAML or TOML configuration, or acme.json"},
    {"format", 0, FlagType::kString,
     "Output format of --dry-run: table, json or a Go template (default table)"},
    {"from", 0, FlagType::kString,
     "Service or container whose configuration replaces the stored one (none clears it; default: the one "
     "that runs Traefik, if nothing is stored)"},
    {"set", 0, FlagType::kStringList, "Set a stored option of Traefik, as KEY=VALUE"},
    {"show", 0, FlagType::kBool, "Print the stored options of Traefik"},
    {"unset", 0, FlagType::kStringList, "Remove a stored option of Traefik, or a section of them"},
};

// Removes those facts of the `running` Traefik that would hide a change from the comparison, or feign one.
void align_with_stored_options(const TraefikOptions& stored, TraefikOptions& running) {
  const TraefikFacts before = read_traefik_facts(stored);
  TraefikFacts facts = read_traefik_facts(running);
  // An import before release 0.16.0 lacks these, which is no change of Traefik's.
  facts.has_version2 &= before.has_version2;
  if (before.engine.empty()) facts.engine.clear();
  if (before.listener_engine.empty()) facts.listener_engine.clear();
  // Without its listener, an entry point counts as closed in Traefik, so the comparison finds each site that
  // the stored options serve on other addresses.
  std::erase_if(facts.listeners, [&](const auto& listener) {
    const std::string address = "entrypoints." + listener.first + ".address";
    return std::ranges::count(before.listeners, listener) == 0 ||
           traefik_option(stored, address) != traefik_option(running, address);
  });
  write_traefik_facts(facts, running);
}

// Returns what an import of the `running` Traefik would store, apart from the differences that are no change.
TraefikOptions comparable_options(const TraefikOptions& stored, const TraefikOptions& running) {
  TraefikOptions options = stored_traefik_options(running);
  // An import before release 0.16.0 has no TCP routers.
  if (const TraefikFacts facts = read_traefik_facts(stored); !facts.has_version2 && facts.listeners.empty())
    for (const auto& [key, value] : traefik_options_below(running, "tcp."))
      if (!stored.contains("tcp." + key)) options.erase("tcp." + key);
  // The user sets these to accept a limit of the proxy, and they admit no further client.
  for (const auto& [key, value] : stored)
    if (glob_match("*serverstransport*.insecureskipverify", key)) options[key] = value;
  return options;
}

// Traefik may have changed since its configuration was stored, so the sites are compared with what it has
// now.
void add_running_traefik(const TraefikFinder& finder, const std::string& name, TraefikImport& stored) {
  const auto traefik = finder.describe(name);
  if (traefik && traefik->container_id.empty()) return;  // Without a task, it protects no site.
  auto running = traefik ? import_traefik(finder, *traefik) : fail(traefik.error());
  if (!running || !running->is_complete()) {
    stored.set_running_error(
        fmt::format("failed to read the configuration of {}, which may protect a site "
                    "that the stored one would open: {}",
                    name, running ? running->notes.front() : running.error().message));
    return;
  }
  align_with_stored_options(stored.options, running->options);
  stored.running_options = comparable_options(stored.options, running->options);
  stored.has_drifted = stored.running_options != stored.options;
  stored.certificates = std::move(running->certificates);
  stored.unfiltered_running_options = std::move(running->options);
}

// Only Traefik has one of its files with a mistake, or one of its providers for labels.
bool runs_traefik(const TraefikFinder& finder, const std::string& name) {
  const auto deployment = finder.describe(name);
  if (!deployment) return false;
  const auto imported = import_traefik(finder, *deployment);
  if (!imported) return imported.error().code == Code::kInvalid;
  return traefik_option(imported->options, "providers.docker") == "true" ||
         traefik_option(imported->options, "providers.swarm") == "true";
}

// Returns what the running Traefik has, or else the stored options. An incomplete import never replaces any.
Result<TraefikImport> choose_traefik_options(const Session& session, const TraefikFinder& finder,
                                             const IngressSettings& current) {
  const std::string name = session.args.get("from");
  if (name == "none") return TraefikImport{};
  TraefikImport stored{.options = current.traefik_options, .is_stored = true};
  const std::vector<std::string> candidates = finder.candidates();
  if (name.empty() && (candidates.size() != 1 || (!stored.options.empty() && stored.is_complete()))) {
    if (candidates.size() == 1 && (!current.traefik_labels || !session.args.positional.empty()))
      add_running_traefik(finder, candidates.front(), stored);
    if (candidates.size() > 1 && !current.traefik_labels && !stored.options.empty())
      stored.set_running_error(
          "each of " + join(candidates, " and ") +
          " may protect a site that the stored configuration would open: choose one with --from");
    if (!candidates.empty() && (stored.options.empty() || stored.options != stored.running_options))
      stored.notes.push_back("The configuration of " + join(candidates, " and ") + " was not imported" +
                             (stored.options.empty() ? "" : ", because one is stored") +
                             ". To import it, add --from " + candidates.front() + ".");
    return stored;
  }
  TRY(const TraefikDeployment traefik, finder.describe(name.empty() ? candidates.front() : name));
  TRY(TraefikImport imported, import_traefik(finder, traefik));
  if (imported.is_complete() || (name.empty() && stored.options.empty())) return imported;
  if (!name.empty())
    return fail(Code::kConflict, "failed to import Traefik's configuration, so nothing has changed: " +
                                     imported.notes.front());
  stored.notes = {imported.notes.front()};
  return stored;
}

Result<TraefikImport> read_traefik(const Session& session, TraefikFinder& finder,
                                   const IngressSettings& current) {
  const std::string name = session.args.get("from");
  if (session.args.has("from") && name.empty())
    return fail(Code::kInvalid, "--from is empty: name Traefik's service or container");
  TRYV(finder.load());
  const bool is_named = !name.empty() && name != "none";
  if (!is_named)
    finder.identify_custom_images(
        [&finder](const std::string& other) { return runs_traefik(finder, other); });
  TRY(TraefikImport imported, choose_traefik_options(session, finder, current));

  const std::vector<std::string> candidates = is_named ? std::vector{name} : finder.candidates();
  // choose_traefik_options() has reported a failure.
  if (candidates.size() == 1)
    imported.deployment = finder.describe(candidates.front()).value_or(TraefikDeployment{});
  const std::vector<std::string> others = finder.other_web_servers();
  imported.is_unchecked = name.empty() && candidates.empty() && !others.empty() && !current.traefik_labels;
  if (imported.is_unchecked)
    imported.notes.push_back(fmt::format(
        "WARNING: {0} publishes port 80 or 443, and the sites were not compared with it. If it runs Traefik, "
        "add --from {0}.",
        others.front()));
  return imported;
}

// Reports the web ports that Traefik has on one address, and that the ingress would serve on all of them.
void check_private_ports(TraefikImport& imported) {
  const TraefikOptions entry_points = traefik_options_below(imported.options, "entrypoints.");
  for (const std::string port : {"80", "443"}) {
    const auto address = imported.deployment.private_address(port);
    const auto is_public = [&port](const auto& entry) { return entry.second == ":" + port; };
    if (!address || std::ranges::any_of(imported.deployment.published, is_public)) continue;
    const std::string text =
        fmt::format("{} is published only on {}, but the ingress serves its sites on all addresses",
                    imported.deployment.name, *address);
    if (entry_points.empty() && imported.running_error.empty()) {
      imported.set_running_error(text + " unless it knows the entry points: add --file or --set");
    } else if (std::ranges::any_of(entry_points, is_public)) {
      imported.notes.push_back("WARNING: " + text + ".");
      imported.is_unchecked = true;
    }
  }
}

// The file may name the paths in Traefik's container, so a missing one is no error.
void import_local_certificates(const TraefikOptions& file, TraefikImport& imported) {
  const auto read = [](const std::string& path) { return read_file(path, kMaxTraefikFileBytes); };
  for (const auto& certificate : read_named_certificates(file, read)) {
    if (certificate)
      imported.certificates.push_back(*certificate);
    else
      imported.notes.push_back("WARNING: a certificate was not imported: " + certificate.error().message);
  }
}

Result<> import_local_file(const std::string& path, TraefikImport& imported) {
  TRY(const std::string bytes, read_file(path, kMaxAcmeStorageBytes));
  if (lower(path).ends_with(".json")) {
    TRY(auto certificates, parse_acme_storage(bytes));
    if (certificates.empty()) return fail(Code::kInvalid, "it has no certificates");
    std::ranges::move(certificates, std::back_inserter(imported.certificates));
    return {};
  }
  TRY(TraefikOptions file, parse_traefik_file(path, bytes, {}));
  for (const std::string section : {"http.middleware.", "http.router.", "middlewares.", "routers."})
    if (!traefik_options_below(file, section).empty())
      return fail(Code::kInvalid, "it has the unknown section " + section.substr(0, section.size() - 1) +
                                      ": use http.middlewares or http.routers");
  import_local_certificates(file, imported);
  if (stored_traefik_options(file).empty() && traefik_options_below(file, "tls.").empty())
    return fail(Code::kInvalid,
                "it has no entry points, providers, middlewares, routers or TLS options of Traefik");
  TRYV(check_traefik_keys(file));
  normalize_providers(file, "");
  // The file has the addresses in the container, which the host may publish on only one of its own.
  for (const std::string& name : traefik_section_names(file, "entrypoints.")) {
    const std::string key = "entrypoints." + name + ".address", inner = traefik_option(file, key);
    if (const auto address =
            imported.deployment.private_address(split(inner.substr(inner.rfind(':') + 1), '/')[0]);
        address && !inner.ends_with("/udp"))
      file[key] = *address;
    add_listen_option(imported.deployment, name, inner, file);
  }
  // This is the first import of a static configuration.
  TraefikFacts facts = read_traefik_facts(file);
  facts.has_version2 |= traefik_section_names(imported.options, "entrypoints.").empty() &&
                        !traefik_section_names(file, "entrypoints.").empty();
  write_traefik_facts(facts, file);
  // A definition in the file replaces the earlier one as a whole.
  for (const auto& [key, value] : file)
    if (const std::vector<std::string> parts = split(key, '.');
        parts.size() > 3 && (parts[0] == "http" || parts[0] == "tcp" || parts[0] == "tls"))
      take_traefik_section(imported.options, join(std::span(parts).first(3), "."));
  for (const auto& [key, value] : file) imported.options[key] = value;
  return {};
}

std::string option_key(const std::string& text) {
  return is_password_file_option(text)
             ? text
             : lower(text.substr(std::min(text.size(), text.find_first_not_of('-'))));
}

Result<> apply_option_flags(const Args& args, TraefikImport& imported) {
  for (const std::string& path : args.get_list("file"))
    if (const auto read = import_local_file(path, imported); !read)
      return fail(wrap("failed to import " + path, read.error()));
  for (const std::string& text : args.get_list("unset")) {
    const size_t count = imported.options.size();
    take_traefik_section(imported.options, option_key(text));
    if (imported.options.size() == count)
      return fail(Code::kNotFound, "no stored option is named " + text + ": --show lists them");
  }
  for (const std::string& text : args.get_list("set")) {
    const size_t equals = text.find('=');
    const std::string key = option_key(text.substr(0, equals));
    if (equals == std::string::npos)
      return invalid_flag_value("--set", text, "it must have the form KEY=VALUE");
    if (!is_stored_traefik_option(key))
      return invalid_flag_value("--set", text, "the ingress does not apply this option of Traefik");
    const std::string value = text.substr(equals + 1);
    if (value.empty() && !key.contains(".headers.custom"))
      return invalid_flag_value("--set", text, "the value is empty: use --unset to remove an option");
    const auto is_flag = [&key](const char* end) { return key.ends_with(end); };
    if (std::ranges::any_of(kTraefikSwitches, is_flag) && !parse_bool(value))
      return invalid_flag_value("--set", text, "the value must be true or false");
    // Traefik's own labels have the keys of a file, after a prefix.
    const std::string file_key = key.starts_with("traefik.") ? key.substr(key.find('.') + 1) : key;
    const Result<> checked = is_stored_traefik_fact(key) ? check_traefik_fact(key, value)
                                                         : check_traefik_keys({{file_key, value}});
    if (!checked) return invalid_flag_value("--set", text, checked.error().message);
    imported.options[key] = value;
  }
  // The options of an entry point without an address, such as its password, would have no effect.
  for (const auto& [key, value] : traefik_options_below(imported.options, "entrypoints."))
    if (const std::string address = "entrypoints." + key.substr(0, key.find('.')) + ".address";
        key.contains('.') && !imported.options.contains(address))
      return fail(Code::kInvalid,
                  fmt::format("the option entrypoints.{} needs {}, such as :80 or :443", key, address));
  return {};
}

Result<> store_traefik_import(const Session& session, const TraefikImport& imported,
                              IngressSettingsUpdate update) {
  const client::IngressSettingsApi api(session.client);
  // The certificates come first, so that no route is ever served without its own.
  TRYV(api.import_certificates(imported.certificates, client::ImportMode::kStore));
  update.traefik_options = stored_traefik_options(imported.options);
  const auto stored = api.update_and_test(update);
  const bool sets_provider = update.acme && update.acme->dns_provider;
  if (!stored && sets_provider)
    return fail(stored.error().code, stored.error().message +
                                         "\nTo switch without Traefik's DNS provider, add --unset "
                                         "certificatesresolvers, and run `panal ingress acme` afterwards.");
  if (!stored) return fail(stored.error());
  for (const std::string& warning : stored->warnings) print_error("WARNING: " + warning);
  return {};
}

// A loss that may affect a site is an item of the checklist.
void print_setup_report(const TraefikImport& imported, std::span<const ChecklistItem> checklist) {
  std::vector<std::string> items;
  for (const TraefikLoss& loss : imported.losses) {
    std::string line = fmt::format("Lost: {}: {}.", loss.subject, loss.advice);
    if (loss.effect == TraefikLoss::Effect::kNone)
      print_error(problem_line(line));
    else
      items.push_back(std::move(line));
  }
  for (const ChecklistItem& item : checklist)
    items.insert(item.loss.empty() ? items.end() : items.begin(), item.topic + ": " + item.text + ".");
  if (!items.empty()) print_error("\nNo request was sent. Check the rest of the setup:");
  for (const std::string& item : items) print_error("- " + problem_line(item));
  if (!items.empty() && !imported.notes.empty()) print_error("");
  for (const std::string& note : imported.notes) print_error(problem_line(note));
}

Result<int> switch_to_ingress(Session& session, const IngressSettings& current, bool turns_on) {
  TRY(const client::LocalNodeInfo node, session.client.swarm().local_node());
  if (node.state == "active" && !node.is_manager)
    return fail(Code::kUnavailable, "this node is not a swarm manager: run the command on a manager");
  TraefikFinder finder(session.client);
  TRY(TraefikImport imported, read_traefik(session, finder, current));
  if (node.is_manager) {
    TRY(const AddressReport floating, client::fetch_floating_address(session.client));
    imported.deployment.spans_nodes |= !floating.address.empty();
  }
  const TraefikOptions baseline = !imported.running_options.empty() ? imported.running_options
                                  : current.traefik_options.empty() ? stored_traefik_options(imported.options)
                                                                    : current.traefik_options;
  TRYV(apply_option_flags(session.args, imported));
  std::set<std::string> requested;
  for (const std::string& text : session.args.get_list("set"))
    requested.insert(option_key(split(text, '=').front()));
  TRYV(drop_unusable_options(finder, current.traefik_options, requested, imported));
  check_private_ports(imported);
  IngressSettingsUpdate update = settings_like_traefik(imported, current);
  update.acme = acme_like_traefik(finder, current.acme, imported);
  IngressSettings settings = current;
  if (update.acme) settings.acme = acme_after_switch(current.acme, *update.acme);
  settings.trusted_ranges = update.trusted_ranges.value_or(current.trusted_ranges);
  settings.proxy_protocol_ranges = update.proxy_protocol_ranges.value_or(current.proxy_protocol_ranges);
  TRY(const auto sites, compare_sites(finder, std::move(settings), baseline, imported));
  if (update.acme) plan_dns_test(sites.acme_domains, *update.acme, imported);

  if (session.args.get_bool("dry-run")) {
    const ListSpec list_spec{
        .go_type = "*ingress.siteContext",
        .columns = {{"SITE", "Site"}, {"SERVICE", "Service"}, {"STATUS", "Status"}, {"DETAILS", "Details"}},
        .extra_columns = {{"LABEL", "Label"}, {"RESULT", "Result"}, {"REASON", "Reason"}}};
    TRYV(print_list(session, list_spec, sites.rows));
  } else if (imported.removes_protection && !imported.running_options.empty() && turns_on) {
    return fail(Code::kConflict,
                "the running Traefik protects a site that the stored configuration would open, so nothing "
                "has changed: "
                "--dry-run lists the sites, and --from NAME imports Traefik's configuration again");
  } else if (!imported.running_error.empty() && turns_on && !current.traefik_labels) {
    return fail(
        Code::kConflict,
        "nothing has changed: " + imported.running_error +
            "\nCorrect that, or remove Traefik to use the stored configuration, and run the command again.");
  } else {
    if (turns_on) update.traefik_labels = true;
    TRYV(store_traefik_import(session, imported, std::move(update)));
    for (const std::string& warning : sites.warnings) print_error("WARNING: " + warning);
  }
  if (!session.args.get_bool("dry-run")) std::puts(turns_on || current.traefik_labels ? "on" : "off");
  std::fflush(stdout);
  print_setup_report(imported, sites.checklist);
  return 0;
}

// Waits until this node's proxy has stopped, so that Traefik can start next.
Result<> wait_for_free_ports(const client::Client& client) {
  const auto deadline = std::chrono::steady_clock::now() + kProxyStopTimeout;
  TRY(const IngressReport report, client::fetch_ingress_report(client));
  const auto kept = std::ranges::find_if(
      report.routes, [](const RouteReport& route) { return !route.label.starts_with("traefik."); });
  while (true) {
    const auto proxy = client.containers().inspect_raw(kIngressProxyName);
    if (!proxy) return proxy.error().code == Code::kNotFound ? Result<>{} : fail(proxy.error());
    if (string_at(*proxy, {"State", "Status"}) != "running") return {};
    if (kept != report.routes.end())
      return fail(Code::kConflict, "it serves the label " + kept->label + " of " + kept->service);
    if (std::chrono::steady_clock::now() > deadline)
      return fail(Code::kUnavailable, "it has not stopped yet");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<int> configure_traefik(Session& session) {
  const Args& args = session.args;
  const std::string word = args.positional.empty() ? "" : args.positional[0];
  if (!args.positional.empty() && word != "on" && word != "off")
    return fail(Code::kInvalid, "invalid argument \"" + word + "\": it must be on or off");
  const bool has_changes = args.has("from") || args.has("file") || args.has("set") || args.has("unset") ||
                           args.get_bool("dry-run");
  if (word == "off" && has_changes) return fail(Code::kInvalid, "off cannot be combined with other flags");
  if (args.get_bool("show") && (has_changes || !word.empty()))
    return fail(Code::kInvalid, "--show cannot be combined with a change");

  const client::IngressSettingsApi api(session.client);
  TRY(const IngressSettings settings, word == "off" ? api.update({.traefik_labels = false}) : api.get());
  if (word == "on" || has_changes) return switch_to_ingress(session, settings, word == "on");
  if (const auto freed = word == "off" ? wait_for_free_ports(session.client) : Result<>{}; !freed)
    print_error(problem_line("WARNING: the proxy may still hold ports 80 and 443: " + freed.error().message));
  if (!args.get_bool("show")) std::puts(settings.traefik_labels ? "on" : "off");
  for (const auto& [key, value] : args.get_bool("show") ? settings.traefik_options : TraefikOptions{})
    std::puts(problem_line(fmt::format("{}={}", key, value)).c_str());
  return 0;
}

}  // namespace

CommandTable ingress_traefik_commands() {
  static const Command kCommands[] = {
      {"ingress traefik",
       "",
       "[on|off]",
       "Show or set whether Traefik's labels define routes, and import Traefik's configuration",
       {kTraefikFlags},
       configure_traefik},
  };
  return kCommands;
}

}  // namespace panal::cli
