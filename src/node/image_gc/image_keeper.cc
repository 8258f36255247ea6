#include "node/image_gc/image_keeper.h"

#include <algorithm>

#include "base/log.h"
#include "engine/images/pull.h"
#include "image/reference.h"
#include "image/registry_message.h"
#include "io/timer.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kMinSurveyInterval = 10s;
// The interval while neither the specs nor the ready nodes change. It bounds the time to notice an `rmi`.
static constexpr Duration kMaxSurveyInterval = 1min;
static constexpr Duration kCopyRetryInterval = 2min;
static constexpr Duration kRegistryRetryInterval = 10min;
static constexpr Duration kRegistryLookupTimeout = 10s;
static constexpr size_t kSurveyBatchNodes = 32;
static constexpr size_t kMaxRunningCopies = 4;

ImageKeeper::ImageKeeper(Loop& loop, SwarmNode& swarm, const Images& images, ImagePuller& pull,
                         std::string data_root)
    : loop_(loop), swarm_(swarm), pull_(pull), holder_(swarm, images, std::move(data_root)) {
  scope_.spawn(run());
}

// Managers come first, because users build and load most images there.
static std::vector<std::string> ready_node_ids(const Store& store) {
  std::vector<std::string> ids;
  for (const NodeRole role : {NodeRole::kManager, NodeRole::kWorker})
    for (const auto& [id, node] : store.nodes)
      if (node.spec.role == role && node.state == NodeState::kReady) ids.push_back(id);
  return ids;
}

Task<void> ImageKeeper::run() {
  std::pair<std::map<std::string, SpecImage>, std::vector<std::string>> surveyed;
  for (;;) {
    co_await loop_.sleep(kMinSurveyInterval);
    const ManagerPtr manager = swarm_.manager();
    if (!manager || !manager->is_leader()) {
      if (manager) manager->image_shortages().record({});
      watches_.clear();
      surveyed = {};
      continue;
    }
    std::pair current(spec_images(manager->store()), ready_node_ids(manager->store()));
    if (current == surveyed && loop_.now() < next_survey_) continue;
    surveyed = std::move(current);
    next_survey_ = loop_.now() + kMaxSurveyInterval;
    co_await reconcile(manager, surveyed.first);
  }
}

// ---- Surveys

// Asks the nodes in batches, and stops asking for an image once it has enough copies.
Task<ImageKeeper::Survey> ImageKeeper::survey(ManagerPtr manager, std::vector<std::string> references) {
  Survey found;
  const Store& store = manager->store();
  const std::vector<std::string> ids = ready_node_ids(store);
  for (auto next = ids.begin(); next != ids.end() && !references.empty();) {
    Scope calls;
    for (size_t count = 0; next != ids.end() && count < kSurveyBatchNodes; ++next) {
      if (const Node* node = store.node(*next)) calls.spawn(ask_node(*node, references, found));
      ++count;
    }
    co_await calls.join();
    std::erase_if(references, [&](const std::string& reference) {
      const ImageHolders& holders = found.holders[reference];
      return !holders.empty() && find_scarce_variants(store, reference, holders, {}).empty();
    });
  }
  co_return found;
}

Task<void> ImageKeeper::ask_node(Node node, std::vector<std::string> references, Survey& survey) {
  const auto held = co_await holder_.list(node, references);
  if (!held) {
    survey.is_complete = false;
    co_return;
  }
  survey.nodes.insert(node.meta.id);
  for (const std::string& reference : references)
    if (const auto it = held->find(reference); it != held->end())
      survey.holders[reference][node.meta.id] = it->second;
}

// ---- Acting on a survey

Task<void> ImageKeeper::reconcile(ManagerPtr manager, std::map<std::string, SpecImage> images) {
  std::vector<std::string> references;
  for (const auto& [reference, image] : images)
    if (references.size() < ImageHolder::kMaxReferences) references.push_back(reference);
  Survey found = co_await survey(manager, references);

  const auto earlier = std::exchange(watches_, {});
  // Returns null unless the previous survey has had the same finding.
  const auto watch = [&](const std::string& reference, const std::string& platform) {
    const auto known = earlier.find({reference, platform});
    const WatchPtr state = known == earlier.end() ? nullptr : known->second;
    watches_[{reference, platform}] =
        state ? state : std::make_shared<Watch>(Watch{.since = loop_.wall_now()});
    if (!state) next_survey_ = {};
    return state;
  };
  const Store& store = manager->store();
  std::vector<ImageShortage> shortages;
  for (const std::string& reference : references) {
    const SpecImage& image = images.at(reference);
    const ImageHolders& holders = found.holders[reference];
    const auto report = [&](ImageShortage shortage, const Watch& state) {
      shortage.service = image.service;
      shortage.image = reference;
      shortage.is_previous = image.is_previous;
      shortage.since = state.since;
      // A node that did not respond may have the image.
      if (found.is_complete && !shortage.cause.empty()) shortages.push_back(std::move(shortage));
    };
    if (const WatchPtr state = holders.empty() && found.is_complete ? watch(reference, "") : nullptr) {
      if (loop_.now() >= state->retry_at) co_await ask_registry(reference, image.registry_auth, state);
      report({.kind = ImageShortage::Kind::kMissing, .cause = state->error}, *state);
    }
    if (store.nodes.size() < 2) continue;
    for (const ScarceVariant& variant : find_scarce_variants(store, reference, holders, found.nodes)) {
      const WatchPtr state = watch(reference, variant.platform);
      const Node* holder = store.node(variant.holder);
      if (!state || !holder) continue;
      report({.kind = ImageShortage::Kind::kSingleCopy,
              .platform = printable_message(variant.platform),
              .node = display_name(*holder),
              .cause = restore(store, reference, image, variant, state),
              .targets = variant.targets},
             *state);
    }
  }
  manager->image_shortages().record(std::move(shortages));
}

// Starts a copy to the next target that is due. Returns why the variant stays scarce, or an empty string if
// nothing has gone wrong yet.
std::string ImageKeeper::restore(const Store& store, const std::string& reference, const SpecImage& image,
                                 const ScarceVariant& variant, const WatchPtr& watch) {
  if (variant.targets.empty()) return "no other node is available to keep a copy";
  if (watch->is_copying) return watch->error;
  if (loop_.now() >= watch->retry_at) watch->tried.clear();
  const auto target = std::ranges::find_if(variant.targets,
                                           [&](const std::string& id) { return !watch->tried.contains(id); });
  if (target == variant.targets.end()) return watch->error;
  next_survey_ = {};
  if (running_copies_ >= kMaxRunningCopies) return watch->error;

  // The copy gets the tag only if that is still the image's name, and comes from a manager.
  const Node& source = *store.node(variant.holder);
  const auto ref = parse_tagged_reference(reference);
  const bool drops_tag =
      ref && !ref->digest.empty() && (image.is_previous || source.spec.role != NodeRole::kManager);
  scope_.spawn(copy(source, *store.node(*target),
                    drops_tag ? ref->familiar_name() + "@" + ref->digest : reference, variant, watch));
  return watch->error;
}

Task<void> ImageKeeper::copy(Node source, Node target, std::string reference, ScarceVariant variant,
                             WatchPtr watch) {
  watch->is_copying = true;
  ++running_copies_;
  const Result<> copied = co_await holder_.copy(source, target, reference, variant);
  --running_copies_;
  watch->is_copying = false;
  watch->tried.insert(target.meta.id);
  watch->retry_at = loop_.now() + kCopyRetryInterval;
  next_survey_ = {};
  if (copied) {
    watch->error.clear();
    log::info("copied an image that only one node had",
              {{"image", reference}, {"platform", variant.platform}, {"node", display_name(target)}});
    co_return;
  }
  watch->error =
      printable_message("cannot copy it to " + display_name(target) + ": " + copied.error().message);
  log::warn("failed to copy an image that only one node has",
            {{"image", reference}, {"error", watch->error}});
}

// A registry that has the image is not asked again, because such requests may count against a rate limit.
Task<void> ImageKeeper::ask_registry(std::string reference, std::string registry_auth, WatchPtr watch) {
  const auto ref = parse_tagged_reference(reference);
  if (!ref) co_return;
  const auto cancel = std::make_shared<CancelToken>();
  Timer timeout(loop_, *cancel);
  timeout.start(kRegistryLookupTimeout, [cancel] { cancel->cancel(); });
  const RegistryAuth auth = parse_registry_auth(registry_auth).value_or(RegistryAuth{});
  const auto found = co_await pull_.describe(*ref, auth, cancel);
  watch->retry_at = found ? MonoTime::max() : loop_.now() + kRegistryRetryInterval;
  const std::string error = found ? "" : cancel->is_cancelled() ? "no response" : found.error().message;
  watch->error = found ? "" : printable_message("its registry did not supply it: " + error);
}

}  // namespace panal
