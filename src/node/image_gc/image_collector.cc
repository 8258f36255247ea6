#include "node/image_gc/image_collector.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "engine/disk/disk_space.h"
#include "engine/images/pull.h"
#include "image/reference.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kCheckInterval = 5s;
static constexpr Duration kMaxRetryInterval = 30min;
static constexpr int kHysteresisPercent = 5;

ImageCollector::ImageCollector(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      census_(deps_.swarm, deps_.images),
      keeper_(deps_.loop, deps_.swarm, deps_.images, deps_.pull, deps_.data_root) {
  scope_.spawn(run());
}

// Returns true if the data root's file system is at least this full. It is always false while the removal is
// turned off.
bool ImageCollector::disk_reaches(int percent) const {
  const auto space = disk_space(deps_.data_root);
  return deps_.watermark_percent < 100 && space && space->percent() >= percent;
}

// Checks the disk periodically, and removes images while it is above the watermark. A disk can stay above the
// watermark for months. The collector then queries the managers and registries less and less often, until
// this node has a new candidate.
Task<void> ImageCollector::run() {
  std::set<std::string> examined;
  Backoff backoff(kCheckInterval, kMaxRetryInterval);
  MonoTime retry_at;
  for (;;) {
    co_await deps_.loop.sleep(kCheckInterval);
    if (!deps_.swarm.is_connected() || !disk_reaches(deps_.watermark_percent)) {
      examined.clear();
      continue;
    }
    const std::vector<std::string> ids = candidates();
    const bool has_new = std::ranges::any_of(ids, [&](const auto& id) { return !examined.contains(id); });
    if (ids.empty() || (!has_new && deps_.loop.now() < retry_at)) continue;
    examined = std::set<std::string>(ids.begin(), ids.end());
    if (const auto done = co_await collect(ids); !done)
      log::warn("the disk is above the watermark, but unused images were not removed",
                {{"error", done.error().message}});
    if (has_new) backoff.reset();
    retry_at = deps_.loop.now() + backoff.next_delay();
  }
}

// Returns true for an image that the swarm fetched, and that is not pinned, is not the parent of another
// image, and has no container.
bool ImageCollector::is_candidate(const std::string& id) const {
  const auto& all = deps_.images.all();
  const auto found = all.find(id);
  if (found == all.end() || !found->second.pulled_for_tasks || deps_.images.is_pinned(id)) return false;
  if (std::ranges::any_of(all, [&](const auto& other) { return other.second.parent == id; })) return false;
  bool running = false;
  return deps_.containers.records().container_using_image(id, running).empty();
}

// Oldest first.
std::vector<std::string> ImageCollector::candidates() const {
  std::vector<std::string> ids;
  for (const auto& [id, image] : deps_.images.all())
    if (is_candidate(id)) ids.push_back(id);
  std::ranges::stable_sort(ids, {}, [&](const auto& id) { return deps_.images.all().at(id).created_at; });
  return ids;
}

CensusImage ImageCollector::describe(const std::string& id) const {
  return {id, ImagePeers::image_names(deps_.images.catalog(), deps_.images.all().at(id), deps_.layers)};
}

// Removes unused candidates that can be fetched again, until the disk is kHysteresisPercent below the
// watermark.
Task<Result<>> ImageCollector::collect(std::vector<std::string> candidates) {
  std::set<std::string> unreachable;  // registries
  for (auto next = candidates.begin(); next != candidates.end();) {
    // A request has a size limit, so the candidates are queried in batches.
    CensusRequest request;
    request.find_copies = true;
    for (; next != candidates.end() && request.images.size() < ImageCensus::kMaxImages; ++next)
      if (is_candidate(*next)) request.images.push_back(describe(*next));
    CO_TRY(const CensusResponse census, co_await census_.query(std::move(request)));
    for (const std::string& id : census.unused) {
      if (!disk_reaches(deps_.watermark_percent - kHysteresisPercent)) co_return Result<>{};
      // The image may have been used or removed while this coroutine was suspended.
      if (!is_candidate(id)) continue;
      bool recoverable = std::ranges::find(census.kept_elsewhere, id) != census.kept_elsewhere.end();
      if (!recoverable) recoverable = co_await is_in_registry(id, census, unreachable);
      if (recoverable) CO_TRYV(co_await remove_if_unused(id));
    }
  }
  co_return Result<>{};
}

// Returns true if a registry confirms one of the image's digests. It skips the registries in `unreachable`,
// and adds those that do not respond.
Task<bool> ImageCollector::is_in_registry(std::string id, const CensusResponse& census,
                                          std::set<std::string>& unreachable) {
  std::vector<std::string> names = deps_.images.all().at(id).repo_digests;
  // The digests of a multi-platform image that has this image as a variant count, too.
  for (const NamedImage& owner : deps_.images.catalog().containing(id))
    std::ranges::copy(owner.repo_digests(), std::back_inserter(names));
  for (const std::string& name : names) {
    const auto ref = parse_reference(name);
    if (!ref || unreachable.contains(ref->domain)) continue;
    RegistryAuth auth;
    if (const auto header = census.registry_auth.find(ref->domain); header != census.registry_auth.end())
      auth = parse_registry_auth(header->second).value_or(RegistryAuth{});
    const auto found = co_await deps_.pull.describe(*ref, auth, std::make_shared<CancelToken>());
    if (found) co_return true;
    log::info("keeping an unused image that its registry did not confirm",
              {{"image", name}, {"error", found.error().message}});
    const Code code = found.error().code;
    if (code == Code::kUnavailable || code == Code::kTimeout) unreachable.insert(ref->domain);
  }
  co_return false;
}

// Removes the image if a second census confirms that it is unused. Registries and earlier removals take time,
// in which a service may have begun to use the image.
Task<Result<>> ImageCollector::remove_if_unused(std::string id) {
  if (!is_candidate(id)) co_return Result<>{};
  CensusRequest request;
  request.images.push_back(describe(id));
  CO_TRY(const CensusResponse census, co_await census_.query(std::move(request)));
  if (census.unused != std::vector{id} || !is_candidate(id)) co_return Result<>{};

  const std::string tags = join(describe(id).names.tags, ",");
  const Images::InUse in_use = [this](const std::string& image, bool& running) {
    return deps_.containers.records().container_using_image(image, running);
  };
  if (deps_.images.catalog().containing(id).empty()) {
    // The removal is forced because the image may have several tags.
    CO_TRYV(co_await deps_.images.remove(id, /*force=*/true, Images::Parents::kKeep, in_use));
  } else {
    // The census has covered the multi-platform images that lose this variant. They go with their last one.
    CO_TRYV(co_await deps_.images.erase(id));
  }
  log::info("removed an unused image to free disk space", {{"image", id}, {"tags", tags}});
  co_return Result<>{};
}

}  // namespace panal
