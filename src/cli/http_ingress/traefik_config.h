// Reads the formats of Traefik's configuration into flat options, with the keys of its flags in lowercase,
// such as "entrypoints.web.address". A list of values is joined by commas, and a list of sections has keys
// such as "domains[0].main". This code does no I/O.
#pragma once
#include <functional>
#include <set>
#include <span>

#include "model/certificate_import.h"
#include "model/traefik_facts.h"

namespace panal::cli {

constexpr size_t kMaxTraefikFileBytes = 1 << 20;

// Returns an empty string if the variable is not set.
std::string environment_value(std::span<const std::string> environment, const std::string& name);

TraefikOptions parse_traefik_flags(std::span<const std::string> arguments);
// `environment` has entries of the form NAME=VALUE.
TraefikOptions parse_traefik_environment(std::span<const std::string> environment);
// Parses TOML if `name` ends with ".toml", and otherwise YAML. It expands templates first.
Result<TraefikOptions> parse_traefik_file(const std::string& name, std::string_view bytes,
                                          std::span<const std::string> environment);
// Parses the file in which Traefik stores its ACME certificates, usually acme.json.
Result<std::vector<ImportedCertificate>> parse_acme_storage(std::string_view bytes);

using ReadTraefikFile = std::function<Result<std::string>(const std::string& path)>;
// Reads the value of an option for a PEM file, which is a path or the content itself.
Result<std::string> read_pem_option(const std::string& value, const ReadTraefikFile& read);
// Returns one result for each certificate that a dynamic configuration names.
std::vector<Result<ImportedCertificate>> read_named_certificates(const TraefikOptions& file,
                                                                 const ReadTraefikFile& read);

// Returns true for the options that the ingress applies. No other is stored, because it may hold a secret.
bool is_stored_traefik_option(const std::string& key);
// Returns those options. A plugin, a health check and a client certificate keep only their name, and a
// server's URL loses its password.
TraefikOptions stored_traefik_options(const TraefikOptions& options);

}  // namespace panal::cli
