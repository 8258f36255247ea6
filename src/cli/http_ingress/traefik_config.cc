#include "cli/http_ingress/traefik_config.h"

#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#define TOML_ENABLE_FORMATTERS 0
#define TOML_ASSERT(condition) static_cast<void>(0)  // Some of its assertions fail on invalid input.
#include <fmt/core.h>
#include <toml++/toml.h>

#include "base/json_path.h"
#include "base/terminal_text.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "base/yaml_tree.h"
#include "cli/http_ingress/traefik_file_template.h"

namespace panal::cli {

namespace {

// toml++ does not limit the depth of a dotted key, and frees its tables recursively.
constexpr size_t kMaxTomlLineBytes = 8 << 10;
constexpr size_t kMaxTraefikKeyBytes = 512;

void append_option(TraefikOptions& options, const std::string& key, const std::string& value) {
  if (const auto [option, is_new] = options.try_emplace(key, value); !is_new) option->second += "," + value;
}

std::string child_key(const std::string& parent, std::string_view name) {
  return parent + (parent.empty() ? "" : ".") + lower(name);
}

// Traefik tells such names apart, but their options would merge here.
Result<> check_distinct_name(const TraefikOptions& options, const std::string& key) {
  const bool is_definition = std::ranges::count(key, '.') == 2 &&
                             (key.starts_with("http.routers.") || key.starts_with("http.services.") ||
                              key.starts_with("http.middlewares."));
  if (!is_definition || traefik_options_below(options, key + ".").empty()) return {};
  return fail(Code::kInvalid, "the name " + escape_control_characters(key) +
                                  " differs from another only by its case or by a part after a dot");
}

// An empty section turns its feature on, as in "tls: {}".
Result<> flatten(const YamlNode& node, const std::string& key, TraefikOptions& options) {
  if (key.size() > kMaxTraefikKeyBytes) return fail(Code::kInvalid, "it has a key that is too long");
  TRYV(check_distinct_name(options, key));
  if (node.is_scalar()) append_option(options, key, node.is_null() ? "" : node.text);
  if (node.is_map() && node.entries.empty()) options[key] = "true";
  for (const YamlEntry& entry : node.entries) TRYV(flatten(entry.value, child_key(key, entry.key), options));
  for (size_t i = 0; i < node.items.size(); ++i)
    TRYV(flatten(node.items[i], node.items[i].is_scalar() ? key : fmt::format("{}[{}]", key, i), options));
  return {};
}

Result<> flatten(const toml::node& node, const std::string& key, TraefikOptions& options) {
  if (key.size() > kMaxTraefikKeyBytes) return fail(Code::kInvalid, "it has a key that is too long");
  TRYV(check_distinct_name(options, key));
  if (const auto* table = node.as_table()) {
    if (table->empty()) options[key] = "true";
    for (const auto& entry : *table)
      TRYV(flatten(entry.second, child_key(key, url_decode(entry.first.str())), options));
  } else if (const auto* array = node.as_array()) {
    for (size_t i = 0; i < array->size(); ++i)
      TRYV(flatten((*array)[i], (*array)[i].is_value() ? key : fmt::format("{}[{}]", key, i), options));
  } else if (node.is_boolean()) {
    append_option(options, key, node.value_or(false) ? "true" : "false");
  } else {
    append_option(options, key,
                  node.is_number() ? std::to_string(node.value_or(int64_t{0}))
                                   : url_decode(node.value_or(std::string())));
  }
  return {};
}

// toml++ has undefined behavior for some accented letters, so it gets non-ASCII text percent-encoded.
std::string encode_non_ascii(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte >= 0x80 || c == '%' ? fmt::format("%{:02x}", byte) : std::string(1, c);
  }
  return out;
}

Result<> flatten_toml(const std::string& text, TraefikOptions& options) {
  if (std::ranges::any_of(split(text, '\n'),
                          [](const std::string& line) { return line.size() > kMaxTomlLineBytes; }))
    return fail(Code::kInvalid, "it has a line of more than 8 KiB");
  const toml::parse_result parsed = toml::parse(std::string_view(encode_non_ascii(text)));
  if (parsed) return flatten(parsed.table(), "", options);
  return fail(Code::kInvalid,
              fmt::format("line {}: {}", parsed.error().source().begin.line, parsed.error().description()));
}

// Returns the key of the surrounding section if that may hold secrets and is never applied, or else nullopt.
std::optional<std::string> secret_section(const std::string& key) {
  constexpr std::string_view kPlugin = ".plugin.", kHealthCheck = ".loadbalancer.healthcheck";
  if (is_stored_traefik_fact(key)) return std::nullopt;
  if (key.contains(kPlugin)) return key.substr(0, key.find('.', key.find(kPlugin) + kPlugin.size()));
  if (key.contains(kHealthCheck)) return key.substr(0, key.find(kHealthCheck) + kHealthCheck.size());
  if (glob_match("http.serverstransports.*.certificates[*", key)) return key.substr(0, key.rfind('['));
  return std::nullopt;
}

std::string without_user_info(std::string url) {
  if (!url.contains("//")) return url;
  const size_t start = url.find("//") + 2, at = url.rfind('@', url.find('/', start));
  if (at != std::string::npos && at >= start) url.erase(start, at + 1 - start);
  return url;
}

}  // namespace

std::string environment_value(std::span<const std::string> environment, const std::string& name) {
  const auto entry = std::ranges::find_if(
      environment, [&name](const std::string& text) { return text.starts_with(name + "="); });
  return entry == environment.end() ? "" : entry->substr(name.size() + 1);
}

TraefikOptions parse_traefik_flags(std::span<const std::string> arguments) {
  TraefikOptions options;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const size_t start = arguments[i].find_first_not_of('-');
    if (start == 0 || start == std::string::npos) continue;
    const std::string flag = arguments[i].substr(start);
    const size_t equals = flag.find('=');
    const bool takes_next =
        equals == std::string::npos && i + 1 < arguments.size() && !arguments[i + 1].starts_with('-');
    const std::string key = lower(flag.substr(0, equals));
    const std::string value = takes_next                    ? arguments[++i]
                              : equals == std::string::npos ? "true"
                                                            : flag.substr(equals + 1);
    // Only a list grows when its flag is repeated.
    if (!key.ends_with("middlewares") && !key.ends_with("trustedips") && !key.ends_with("sans"))
      options.erase(key);
    append_option(options, key, value);
  }
  return options;
}

TraefikOptions parse_traefik_environment(std::span<const std::string> environment) {
  constexpr std::string_view kPrefix = "TRAEFIK_";
  TraefikOptions options;
  for (const std::string& entry : environment) {
    const size_t equals = entry.find('=');
    if (!entry.starts_with(kPrefix) || equals == std::string::npos) continue;
    std::string key;
    for (const std::string& part : split(entry.substr(kPrefix.size(), equals - kPrefix.size()), '_'))
      key = parse_int(part) ? fmt::format("{}[{}]", key, part) : child_key(key, part);
    options[key] = entry.substr(equals + 1);
  }
  return options;
}

Result<TraefikOptions> parse_traefik_file(const std::string& name, std::string_view bytes,
                                          std::span<const std::string> environment) {
  if (bytes.size() > kMaxTraefikFileBytes) return fail(Code::kInvalid, "it is larger than 1 MiB");
  TRY(const std::string decoded, decode_text_file(bytes));
  TRY(const std::string text, expand_file_template(decoded, environment));
  TraefikOptions options;
  if (lower(name).ends_with(".toml")) {
    TRYV(flatten_toml(text, options));
  } else {
    TRY(const auto documents, parse_yaml_tree(text));
    if (!documents.empty() && !documents.front().is_null() && !documents.front().is_map())
      return fail(Code::kInvalid, "it must be a mapping");
    if (!documents.empty()) TRYV(flatten(documents.front(), "", options));
  }
  options.erase("");
  return options;
}

Result<std::vector<ImportedCertificate>> parse_acme_storage(std::string_view bytes) {
  std::vector<ImportedCertificate> certificates;
  TRY(const std::string text, decode_text_file(bytes));
  if (trim(text).empty()) return certificates;  // Users create it empty, to set its mode.
  TRY(const Json resolvers, parse_json(text));
  for (const auto& resolver : object_at(resolvers, {}))
    for (const Json& entry : array_at(resolver.value(), {"Certificates"})) {
      auto chain = base64_decode(string_at(entry, {"certificate"})),
           key = base64_decode(string_at(entry, {"key"}));
      if (chain && key) certificates.push_back({std::move(*chain), std::move(*key)});
    }
  return certificates;
}

Result<std::string> read_pem_option(const std::string& value, const ReadTraefikFile& read) {
  return value.contains("-----BEGIN") ? value : read(value);
}

std::vector<Result<ImportedCertificate>> read_named_certificates(const TraefikOptions& file,
                                                                 const ReadTraefikFile& read) {
  const auto read_pair = [&](const std::string& section) -> Result<ImportedCertificate> {
    TRY(std::string chain, read_pem_option(file.at(section + ".certfile"), read));
    TRY(std::string key, read_pem_option(traefik_option(file, section + ".keyfile"), read));
    return ImportedCertificate{std::move(chain), std::move(key)};
  };
  std::vector<Result<ImportedCertificate>> certificates;
  for (const auto& [key, value] : file)
    if (key.starts_with("tls.") && key.ends_with(".certfile"))
      certificates.push_back(read_pair(key.substr(0, key.rfind('.'))));
  return certificates;
}

bool is_stored_traefik_option(const std::string& key) {
  static constexpr const char* kPatterns[] = {"entrypoints.*.address",
                                              "entrypoints.*.asdefault",
                                              "entrypoints.*.forwardedheaders.trustedips",
                                              "entrypoints.*.http.middlewares",
                                              "entrypoints.*.http.tls*",
                                              "entrypoints.*.http.redirections.entrypoint.*",
                                              "core.defaultrulesyntax",
                                              "serverstransport.*",
                                              "http.serverstransports.*",
                                              "http.services.*",
                                              "http.routers.*",
                                              "http.middlewares.*",
                                              "tcp.routers.*",
                                              "tcp.services.*",
                                              "tls.options.*",
                                              "tls.stores.default.defaultgeneratedcert.domain.*",
                                              "traefik.http.routers.*",
                                              "traefik.http.middlewares.*",
                                              "traefik.http.services.*"};
  if (is_stored_traefik_fact(key)) return true;
  for (const char* provider : {"providers.docker", "providers.swarm"})
    for (const char* option : {"", ".exposedbydefault", ".network", ".constraints", ".defaultrule"})
      if (key == std::string(provider) + option) return true;
  return std::ranges::any_of(kPatterns, [&key](const char* pattern) { return glob_match(pattern, key); });
}

TraefikOptions stored_traefik_options(const TraefikOptions& options) {
  TraefikOptions stored;
  for (const auto& [key, value] : options) {
    if (!is_stored_traefik_option(key)) continue;
    if (const auto section = secret_section(key))
      stored[*section] = "true";
    else if (glob_match("*http.services.*.url", key))
      stored[key] = without_user_info(to_utf8(trim(value)));
    else
      stored[key] = to_utf8(trim(value));
  }
  return stored;
}

}  // namespace panal::cli
