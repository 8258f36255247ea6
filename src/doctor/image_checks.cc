#include "doctor/image_checks.h"

#include <fmt/core.h>

#include <set>

#include "base/shell_words.h"

namespace panal {

static Problem missing_image(const ImageShortage& shortage) {
  const std::string name = shortage.image.substr(0, shortage.image.find('@'));
  return {
      .check = "images",
      .message = fmt::format("No available node has the image {} of the service {}: {}.", shortage.image,
                             shortage.service, shortage.cause),
      .fix =
          "Start a node that has it. Otherwise, build or load it on a manager, and update the service there.",
      .commands = {fmt::format("panal service update --image {} {}", shell_quote(name),
                               shell_quote(shortage.service))},
      .kind = "image-missing",
      .object = "image/" + shortage.image,
      .since = shortage.since};
}

static Problem single_image_copy(const ImageShortage& shortage) {
  return {
      .check = "images",
      .message = fmt::format("Only the node {} has the image {} ({}) of the service {}: {}.", shortage.node,
                             shortage.image, shortage.platform, shortage.service, shortage.cause),
      .fix =
          "Start another node or free disk space on one, and the swarm copies the image there. You can also "
          "push it to a registry.",
      .node = shortage.node,
      .kind = "image-single-copy",
      .object = "image/" + shortage.image + "/" + shortage.platform,
      .since = shortage.since};
}

void check_images(const std::vector<ImageShortage>& shortages, DoctorReport& report) {
  std::set<std::string> reported;  // Several services may share an image.
  for (const ImageShortage& shortage : shortages) {
    const bool is_missing = shortage.kind == ImageShortage::Kind::kMissing;
    if (is_missing && shortage.is_previous) {
      report.notes.push_back(fmt::format("The service {} cannot roll back, because no available node has {}.",
                                         shortage.service, shortage.image));
      continue;
    }
    Problem problem = is_missing ? missing_image(shortage) : single_image_copy(shortage);
    if (reported.insert(problem.object).second) report.problems.push_back(std::move(problem));
  }
}

}  // namespace panal
