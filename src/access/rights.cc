#include "access/rights.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "swarm/control/lookup.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/spec/label_scope.h"

namespace panal::access {

static const Store& store_or_empty(const Store* store) {
  static const Store kEmpty;
  return store ? *store : kEmpty;
}

Rights::Rights(const ApiUser* user, const UserDocument& users, const Store* store,
               StandaloneLabels standalone)
    : user_(user), users_(users), store_(store_or_empty(store)), standalone_(std::move(standalone)) {}

bool Rights::has_host(const std::string& host) const {
  return std::ranges::any_of(grants().hosts, [&host](const std::string& grant) {
    return grant == host || (grant.starts_with("*.") && host.ends_with(grant.substr(1)));
  });
}

bool Rights::is_known_stack(const std::string& name) const {
  const auto is_granted = [&name](const auto& entry) { return entry.second.grants.stacks.contains(name); };
  return (user_ && user_->grants.stacks.contains(name)) || !store_.indexes.services_by_stack(name).empty() ||
         std::ranges::any_of(users_.users, is_granted);
}

std::string Rights::stack_of_name(std::string_view name, std::string_view separators) const {
  constexpr size_t kMaxStackNameLength = 63;
  for (size_t end = name.find_last_of(separators, kMaxStackNameLength); end != name.npos && end > 0;
       end = name.find_last_of(separators, end - 1))
    if (std::string prefix(name.substr(0, end)); is_known_stack(prefix)) return prefix;
  return "";
}

std::string Rights::stack_of_object(const Labels& labels, const std::string& name) const {
  // The data of a Compose project of another name is not the stack's, even if the prefix fits.
  const std::string* owner = find_owner_label(labels);
  return owner ? *owner : stack_of_name(name);
}

std::string Rights::stack_of_task(const ClusterTask& task) const {
  const Service* service = store_.service(task.service_id);
  return stack_of(service ? service->spec.labels : task.service_labels);
}

static const std::string& name_without_version(const SecretObject& object) {
  const auto label = object.labels.find(kVersionOfLabel);
  return label == object.labels.end() ? object.name : label->second;
}

static bool uses_any_version(const Store& store, const ServiceSpec& spec, Kind kind,
                             const std::string& name) {
  const auto& objects = control::secret_table(store, kind);
  for (const NamedReference& used :
       kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs)
    if (objects.contains(used.id) && name_without_version(objects.at(used.id)) == name) return true;
  const auto names_it = [&](const std::string& used) {
    return used == name || stack_of(spec.labels) + "_" + used == name;
  };
  return kind == Kind::kSecret && (std::ranges::any_of(password_secrets(spec.labels), names_it) ||
                                   std::ranges::any_of(certificate_secrets(spec.labels), names_it));
}

bool Rights::sees(Kind kind, const SecretObject& object) const {
  if (!sees(object.labels, object.name)) return false;
  if (sees_all_stacks() || find_owner_label(object.labels)) return true;
  bool is_used_by_user = false, is_used_by_others = false;
  const auto visit = [&](const ServiceSpec& spec) {
    if (uses_any_version(store_, spec, kind, name_without_version(object)))
      (owns(stack_of(spec.labels)) ? is_used_by_user : is_used_by_others) = true;
  };
  for (const auto& [id, service] : store_.services) {
    visit(service.spec);
    if (service.previous) visit(*service.previous);
  }
  for (const auto& [stack, history] : store_.stacks)
    for (const RecordedSpec& recorded : history.specs) visit(recorded.spec);
  return is_used_by_user || !is_used_by_others;
}

bool Rights::sees(const Network& network) const {
  if (sees_all_stacks() || network.ingress || is_predefined_network(network.name)) return true;
  return network.scope == "swarm" &&
         (sees(network.labels, network.name) || grants().networks.contains(network.name));
}

bool Rights::sees(const ClusterNetwork& stored) const {
  Network network = stored.network;
  network.scope = "swarm";
  return sees(network);
}

Result<const Service*> Rights::find_service(const Store& store, const std::string& name) const {
  auto found = control::find_service(store, name);
  if (sees_all_stacks() || (found && sees(**found))) return found;
  return fail(Code::kNotFound, "service " + name + " not found");
}

std::unexpected<Error> Rights::deny(std::string_view what, std::string_view flag,
                                    std::string_view value) const {
  const std::vector<std::string> stacks(grants().stacks.begin(), grants().stacks.end());
  return deny(fmt::format("{}{}; an admin can permit it with: panal user update {} --{}-add {}", what,
                          flag == "stack" ? ", but the user has only " + join(stacks, ", ") : "", user_->name,
                          flag, shell_quote(std::string(value))));
}

std::unexpected<Error> Rights::deny_without_admin(std::string_view what) const {
  return deny(fmt::format("{}; only the role admin permits it", what));
}

std::unexpected<Error> Rights::deny(std::string_view reason) const {
  return fail(Code::kForbidden, kAccessDenied,
              fmt::format("access denied for user {}: {}", user_->name, reason));
}

}  // namespace panal::access
