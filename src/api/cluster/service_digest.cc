#include "api/cluster/service_digest.h"

#include <fmt/format.h>

#include "api/cluster/image_resolution.h"
#include "api/cluster/service_image.h"
#include "io/timer.h"
#include "node/swarm_node.h"

namespace panal {

namespace {

using PeerScope = ImagePeers::PeerScope;

// Clients give up on a write after a while, so a lookup within one has a deadline.
constexpr Duration kLookupTimeout = 10s;

ImageRef without_digest(ImageRef ref) {
  ref.digest.clear();
  return ref;
}

std::string short_digest(const std::string& digest) {
  return digest.substr(0, std::string_view("sha256:").size() + 12);
}

// Returns nothing if the spec's image has no digest.
std::optional<ImageRef> pinned_image(const ServiceSpec& spec) {
  const auto ref = parse_reference(spec.task.container.image);
  return ref && !ref->digest.empty() ? std::optional(*ref) : std::nullopt;
}

// Returns the names, without the digest, under which the service runs or last ran that digest.
std::set<std::string> names_of_digest(const Service& service, const std::string& digest) {
  std::set<std::string> names;
  const auto add = [&](const ServiceSpec& spec) {
    if (const auto ref = pinned_image(spec); ref && ref->digest == digest && !ref->tag.empty())
      names.insert(without_digest(*ref).familiar());
  };
  add(service.spec);
  if (service.previous) add(*service.previous);
  return names;
}

class DigestChooser {
 public:
  DigestChooser(SwarmWriter& writer, DigestRequest request, const ImageRef& requested, TaskSpec& task)
      : writer_(writer),
        deps_(writer.deps()),
        request_(std::move(request)),
        tag_(without_digest(requested)),
        name_(tag_.familiar()),
        task_(task) {}

  Task<std::string> pin_tag() {
    const auto recent = deps_.recent_lookups.find(name_, deps_.loop.now());
    const bool wants_digest = request_.must_resolve || (recent && !recent->has_value());
    const std::string running = running_digest();
    // The client has chosen to send a tag. That needs a check only if the service would lose its digest.
    if (!wants_digest && running.empty()) co_return "";

    // The service's credentials may work where the client's lookup had none.
    const Result<std::string> digest = co_await look_up();
    if (!digest) co_return co_await fall_back(running, digest.error());
    if (wants_digest) pin(*digest);
    co_return "";
  }

  Task<Result<std::string>> check_name(std::string digest) {
    const auto own = request_.current ? names_of_digest(*request_.current, digest) : std::set<std::string>{};
    std::set<std::string> names = own;
    if (own.empty())
      for (const auto& [id, service] : writer_.manager().store().services)
        names.merge(names_of_digest(service, digest));
    if (names.empty() || names.contains(name_)) co_return "";

    const std::string mismatch = co_await find_mismatch(digest);
    if (mismatch.empty()) co_return "";
    // The digest of another service may be one that this name once had, and that the user wants.
    if (own.empty())
      co_return fmt::format("the tasks run the digest {}, although {}; to run {}, remove the digest",
                            short_digest(digest), mismatch, name_);
    co_return fail(
        Code::kInvalid,
        fmt::format("the image's name changes from {} to {}, but its digest stays {}, so the tasks "
                    "would run the old image: {}; remove the digest to run {}, or the tag to keep "
                    "the image",
                    *own.begin(), name_, short_digest(digest), mismatch, name_));
  }

 private:
  void pin(const std::string& digest) { task_.container.image = name_ + "@" + digest; }

  // Returns the digest that the service has for this tag, or "".
  std::string running_digest() const {
    const auto ref = request_.current ? pinned_image(request_.current->spec) : std::nullopt;
    return ref && without_digest(*ref).familiar() == name_ ? ref->digest : "";
  }

  Task<Result<std::string>> look_up() {
    const auto cancel = std::make_shared<CancelToken>();
    Timer timeout(deps_.loop, *cancel);
    timeout.start(kLookupTimeout, [cancel] { cancel->cancel(); });
    const RegistryAuth auth = parse_registry_auth(request_.registry_auth).value_or(RegistryAuth{});
    const auto info = co_await describe_image(deps_, tag_, auth, cancel);
    if (info) co_return info->digest;
    if (cancel->is_cancelled()) co_return fail(Code::kTimeout, "the registry did not respond in time");
    co_return fail(info.error());
  }

  // Returns the digest of the image that a node has under the tag, or "". That image replaces a service's
  // only if it was built or tagged on a manager after the service's last change, and so cannot be an old one.
  Task<std::string> find_usable_copy() {
    ImagePeers& peers = deps_.swarm.images();
    auto copy = co_await peers.find(name_, PeerScope::kManagers);
    if (!copy && !request_.current) copy = co_await peers.find(name_, PeerScope::kWorkers);
    if (!copy || (request_.current && tag_time(deps_, *copy) <= request_.current->meta.updated)) co_return "";
    const DistributionInfo info = describe_cluster_image(deps_, *copy);
    peers.resolved_platforms().put(info.digest, info.platforms);
    co_return info.digest;
  }

  // Chooses the image without the registry, and returns the warning.
  Task<std::string> fall_back(std::string running, Error refusal) {
    const std::string copy = co_await find_usable_copy();
    if (copy.empty() && running.empty())
      co_return "unable to pin image " + task_.container.image + " to digest: " + refusal.message;

    const bool keeps_image = copy.empty() || copy == running;
    pin(keeps_image ? running : copy);
    // A client whose lookup has failed knows no platforms either.
    if (keeps_image && task_.placement.platforms.empty())
      task_.placement.platforms = request_.current->spec.task.placement.platforms;
    co_return fmt::format("the registry did not resolve {}, so the service {} {}, which may be outdated: {}",
                          name_, keeps_image ? "keeps its image" : "runs a node's image",
                          short_digest(keeps_image ? running : copy), refusal.message);
  }

  // Returns why the tag does not stand for the digest, or "" if it does.
  Task<std::string> find_mismatch(std::string digest) {
    if (const auto recent = deps_.recent_lookups.find(name_, deps_.loop.now()); recent && *recent == digest)
      co_return "";
    const Result<std::string> actual = co_await look_up();
    if (actual) co_return *actual == digest ? "" : name_ + " is " + short_digest(*actual);
    const auto copy = co_await deps_.swarm.images().find(name_, PeerScope::kManagers);
    if (copy && describe_cluster_image(deps_, *copy).digest == digest) co_return "";
    co_return name_ + " cannot be resolved (" + actual.error().message + ")";
  }

  SwarmWriter& writer_;
  ApiDeps& deps_;
  const DigestRequest request_;
  const ImageRef tag_;
  const std::string name_;  // NAME:TAG
  TaskSpec& task_;
};

}  // namespace

Task<Result<std::string>> settle_digest(SwarmWriter& writer, DigestRequest request, TaskSpec& task) {
  const std::string image = task.container.image;
  if (request.current && image == request.current->spec.task.container.image) co_return "";
  // The validation of the spec reports a malformed reference.
  const auto ref = parse_tagged_reference(image);
  if (!ref || ref->tag.empty()) co_return "";
  DigestChooser chooser(writer, std::move(request), *ref, task);
  if (ref->digest.empty()) co_return co_await chooser.pin_tag();
  co_return co_await chooser.check_name(ref->digest);
}

}  // namespace panal
