#include "swarm/control/secrets.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "swarm/control/lookup.h"
#include "swarm/control/secret_versions.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/task_template.h"

namespace panal::control {

static constexpr size_t kMaxSecretNameLength = 64;
static constexpr size_t kMaxSecretBytes = size_t{500} * 1024;
static constexpr size_t kMaxConfigBytes = size_t{1000} * 1024;

// Checks the size of the data and, for a templated object, the template driver and the template's syntax.
static Result<> check_content(Kind kind, const SecretObject& secret) {
  const size_t limit = kind == Kind::kSecret ? kMaxSecretBytes : kMaxConfigBytes;
  if (secret.data.empty() || secret.data.size() >= limit)
    return invalid_argument(
        fmt::format("{} data must be larger than 0 and less than {} bytes", name_of(kind), limit));

  if (secret.templating.empty()) return {};
  if (secret.templating != "golang")
    return fail(Code::kUnsupported,
                "template driver \"" + secret.templating + "\" is not supported yet: use \"golang\"");
  if (const auto parsed = check_file_template(secret.data); !parsed)
    return invalid_argument(parsed.error().message);
  return {};
}

static Result<> check_secret_labels(const Labels& labels, const Labels& before) {
  TRYV(parse_version_limit(labels));
  return check_label_scope(labels, before, LabelScope::kSecret);
}

Result<Command> create_secret(const Context& context, Kind kind, const SecretSpec& spec) {
  const auto data = base64_decode(spec.data);
  if (!data) return fail(Code::kInvalid, "invalid JSON: Data must be base64");
  // is_valid_name() requires two characters, but this name may have only one, so a character is appended.
  if (!is_valid_name(spec.name + "0") || spec.name.size() > kMaxSecretNameLength)
    return invalid_argument(
        "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be "
        "[a-zA-Z0-9]");
  SecretObject secret{
      .name = spec.name, .data = *data, .labels = spec.labels, .templating = spec.template_driver};
  TRYV(check_content(kind, secret));
  TRYV(check_secret_labels(secret.labels, {}));

  secret.meta.id = context.entropy.swarm_id();
  Command command = creation(context, kind, std::move(secret));
  // Release 0.5.0 left the versions of a removed object behind, and the new object must not inherit them.
  detach_versions(context.store, kind, spec.name, command);
  return command;
}

static Result<SecretObject> with_previous_content(const Store& store, Kind kind, SecretObject secret) {
  const SecretObject* previous = previous_version(store, kind, secret);
  if (!previous)
    return failed_precondition(
        fmt::format("{} {} does not have a previous version", name_of(kind), secret.name));
  secret.data = previous->data;
  return secret;
}

// Returns the object with the labels of an update, and with its content unless that is empty. The name cannot
// change.
static Result<SecretObject> with_spec(Kind kind, SecretObject secret, const SecretSpec& spec) {
  const auto data = base64_decode(spec.data);
  if (spec.name != secret.name || !data) return invalid_argument("only updates to Labels are allowed");
  TRYV(check_secret_labels(spec.labels, secret.labels));
  secret.labels = spec.labels;
  if (data->empty()) return secret;
  secret.data = *data;
  TRYV(check_content(kind, secret));
  return secret;
}

Result<Command> update_secret(const Context& context, Kind kind, const std::string& name,
                              const SecretUpdate& update) {
  const Store& store = context.store;
  TRY(const SecretObject* current, find_secret(store, kind, name));
  TRYV(check_version(current->meta, update.version));
  auto updated =
      update.spec ? with_spec(kind, *current, *update.spec) : with_previous_content(store, kind, *current);
  TRY(SecretObject next, std::move(updated));
  // New labels are written in place. New content becomes a new object, and the old one a previous version.
  if (next.data == current->data) return replacement(context, kind, std::move(next), update.version);
  return change_content(store, kind, *current, std::move(next), context.entropy, context.now);
}

Result<SecretRemoval> remove_secret(const Context& context, Kind kind, const std::string& name) {
  const Store& store = context.store;
  TRY(const SecretObject* secret, find_secret(store, kind, name));
  const Index& users =
      kind == Kind::kSecret ? store.indexes.services_by_secret : store.indexes.services_by_config;
  std::vector<std::string> services;
  for (const auto& service_id : users(secret->meta.id))
    services.push_back(store.service(service_id)->spec.name);
  // Routing labels name their password and certificate secrets, which the index above does not cover.
  if (kind == Kind::kSecret)
    for (std::string& service : services_routing_with_secret(store, secret->name))
      if (!std::ranges::count(services, service)) services.push_back(std::move(service));
  if (!services.empty())
    return invalid_argument(fmt::format("{} '{}' is in use by the following service{}: {}", name_of(kind),
                                        secret->name, services.size() > 1 ? "s" : "", join(services, ", ")));

  SecretRemoval result{removal(context, kind, secret->meta.id), {}};
  result.versions = remove_versions(store, kind, secret->name, result.command);
  return result;
}

}  // namespace panal::control
