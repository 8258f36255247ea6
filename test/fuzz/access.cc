// The grants of a user, the services that a user writes, and the responses that the role read gets.
#include "access/redaction.h"
#include "access/service_policy.h"
#include "access/user_spec.h"
#include "fuzz.h"
#include "model/cluster_json.h"

using namespace panal;

static void check_user(ApiUser user) {
  if (!access::normalize_user(user)) return;
  for (const std::string& directory : user.grants.binds)
    MUST(directory.starts_with('/') && !directory.contains("/../"));
  ApiUser again = user;
  MUST(access::normalize_user(again) && again == user);
}

static void check_service(ServiceSpec spec) {
  const ApiUser user{
      "ci", UserRole::kDeploy, {.stacks = {"shop"}, .hosts = {"*.example.org"}, .binds = {"/srv/shop"}}};
  const UserDocument users;
  if (!access::admit_service({&user, users, nullptr}, spec, /*current=*/nullptr)) return;
  MUST(spec.name.starts_with("shop_") && spec.ports.empty() && !spec.task.has_read_api);
  for (const Mount& mount : spec.task.container.mounts)
    if (mount.type == "bind") MUST(spec.task.confinement.by_target.at(mount.target) == "/srv/shop");
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto json = parse_json(as_text(data, size));
  if (!json) return 0;
  if (auto user = from_json<ApiUser>(*json)) check_user(std::move(*user));
  if (auto spec = from_json<ServiceSpec>(*json)) check_service(std::move(*spec));
  access::redact(*json);
  return 0;
}
