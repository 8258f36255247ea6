#include "api/access/build_policy.h"

#include "access/field_table.h"
#include "api/access/gate.h"
#include "api/access/user_directory.h"
#include "image/reference.h"
#include "monitor/audit_log.h"

namespace panal {

// Returns the members of the request for access::check_fields(), which only asks whether one is set. The
// binding does not compile if BuildRequest gets a member that is not named here.
static Json build_fields(const BuildRequest& request) {
  const auto& [dockerfile, remote, target, dockerfile_text, tags, cache_from, args, labels, no_cache, pull,
               quiet, keep_containers, keep_failed_containers, squash, no_cache_stages, keep_image, platform,
               network, allow_host_network, host, auths, policy] = request;
  const Json defaults = to_json(HostConfig()), requested = to_json(host);
  JsonObject changed;
  for (const auto& [key, value] : requested.get_object())
    if (const Json* unset = defaults.get_object().if_contains(key); !unset || *unset != value)
      changed[key] = true;
  return JsonObject{{"dockerfile", dockerfile},
                    {"remote", remote},
                    {"target", target},
                    {"dockerfile_text", dockerfile_text.has_value()},
                    {"tags", tags.size()},
                    {"cache_from", cache_from.size()},
                    {"args", args.size()},
                    {"labels", labels.size()},
                    {"no_cache", no_cache},
                    {"pull", pull},
                    {"quiet", quiet},
                    {"keep_containers", keep_containers},
                    {"keep_failed_containers", keep_failed_containers},
                    {"squash", squash},
                    {"no_cache_stages", no_cache_stages.size()},
                    {"keep_image", keep_image},
                    {"platform", platform.has_value()},
                    {"network", network},
                    {"allow_host_network", allow_host_network},
                    {"host", changed},
                    {"auths", auths.size()}};
}

namespace {

class UserBuildPolicy final : public BuildPolicy {
 public:
  UserBuildPolicy(ApiDeps& deps, const Call& call)
      : BuildPolicy(call.user->name), deps_(deps), user_(*call.user), remote_(call.request().remote) {}

  Result<> check_request(const BuildRequest& request) const override {
    const access::Rights rights = rights_of(deps_, &user_);
    if (request.network != "default" && request.network != "none")
      return audit("", rights.deny_without_admin("a build on the network " + request.network));
    if (auto checked = access::check_fields(rights, "Build", build_fields(request)); !checked)
      return audit("", checked);
    for (const std::string& tag : request.tags) TRYV(check_name(tag));
    return {};
  }

  Result<> check_name(const std::string& reference) const override {
    TRY(const ImageRef ref, parse_tagged_reference(reference));
    Result<> checked = check_image_name(deps_, &user_, ref.familiar());
    return checked && !recorded_.insert(ref.familiar()).second ? checked : audit(ref.familiar(), checked);
  }

  Result<> check_download() const override {
    return audit("", rights_of(deps_, &user_)
                         .deny_without_admin("a download in ADD or of a build context, which would use the "
                                             "host's network, unlike one in RUN"));
  }

 private:
  // The request that carries a build succeeds even if the build is denied, so it cannot record this.
  Result<> audit(const std::string& image, Result<> decision) const {
    deps_.audit->record({.user = user(),
                         .action = "image build",
                         .object = image,
                         .result = decision ? "ok" : "denied",
                         .reason = decision ? "" : decision.error().message,
                         .remote = remote_});
    return decision;
  }

  ApiDeps& deps_;
  const ApiUser user_;
  const std::string remote_;
  mutable std::set<std::string> recorded_;
};

}  // namespace

std::shared_ptr<const BuildPolicy> build_policy_of(ApiDeps& deps, const Call& call) {
  return rights_of(deps, call.user).is_limited() ? std::make_shared<UserBuildPolicy>(deps, call) : nullptr;
}

}  // namespace panal
