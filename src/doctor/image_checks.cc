#include "doctor/image_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/shell_words.h"

namespace panal {

static Problem missing_image(const ImageShortage& shortage) {
  const std::string name = shortage.image.substr(0, shortage.image.find('@'));
  return {
      .kind = ProblemKind::kImageMissing,
      .message = fmt::format("No available node has the image {} of the service {}: {}.", shortage.image,
                             shortage.service, shortage.cause),
      .fix =
          "Start a node that has it. Otherwise, build or load it on a manager, and update the service there.",
      .commands = {fmt::format("panal service update --image {} {}", shell_quote(name),
                               shell_quote(shortage.service))},
      .object = "image/" + shortage.image,
      .since = shortage.since,
      .subject = ProblemSubject::image(shortage.image)};
}

static Problem single_image_copy(const ImageShortage& shortage) {
  return {
      .kind = ProblemKind::kImageSingleCopy,
      .message = fmt::format("Only the node {} has the image {} ({}) of the service {}: {}.", shortage.node,
                             shortage.image, shortage.platform, shortage.service, shortage.cause),
      .fix =
          "Start another node or free disk space on one, and the swarm copies the image there. You can also "
          "push it to a registry.",
      .node = shortage.node,
      .object = "image/" + shortage.image + "/" + shortage.platform,
      .since = shortage.since};
}

static bool has_run_image(const Store& store, const std::string& node_id, const std::string& image) {
  return std::ranges::any_of(store.indexes.tasks_by_node(node_id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.spec.container.image == image && task.started_at != WallTime{} &&
           task.status.state != TaskState::kRejected;
  });
}

// Returns the nodes that are down and have the missing image, or what keeps a second copy from being made.
static ProblemCauses find_shortage_causes(const Store& store, const ImageShortage& shortage) {
  ProblemCauses causes;
  if (shortage.targets)
    for (const std::string& id : *shortage.targets) causes.insert(ProblemSubject::disk(id));
  const bool is_missing = shortage.kind == ImageShortage::Kind::kMissing;
  const bool lacks_target = shortage.targets && shortage.targets->empty();
  for (const auto& [id, node] : store.nodes)
    if (node.state == NodeState::kDown &&
        (is_missing ? has_run_image(store, id, shortage.image) : lacks_target))
      causes.insert(ProblemSubject::node(id));
  return causes;
}

static bool was_rolled_back_from(const Store& store, const ImageShortage& shortage) {
  return std::ranges::any_of(store.indexes.services_by_name(shortage.service), [&](const std::string& id) {
    return std::ranges::count(store.service(id)->rejected_images, shortage.image) > 0;
  });
}

void check_images(const Store& store, const std::vector<ImageShortage>& shortages, DoctorReport& report) {
  std::set<std::string> reported;  // Several services may share an image.
  for (const ImageShortage& shortage : shortages) {
    const bool is_missing = shortage.kind == ImageShortage::Kind::kMissing;
    if (is_missing && shortage.is_previous) {
      if (!was_rolled_back_from(store, shortage))
        report.notes.push_back(
            fmt::format("The service {} cannot roll back, because no available node has {}.",
                        shortage.service, shortage.image));
      continue;
    }
    Problem problem = is_missing ? missing_image(shortage) : single_image_copy(shortage);
    problem.caused_by = find_shortage_causes(store, shortage);
    if (reported.insert(problem.object).second) report.problems.push_back(std::move(problem));
  }
}

}  // namespace panal
