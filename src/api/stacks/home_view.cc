#include "api/stacks/home_view.h"

#include <fmt/core.h>

#include "store/stack_revisions.h"
#include "swarm/stacks/home.h"

namespace panal::stacks {

JsonArray describe_home_changes(const StackHistory& history, uint64_t from, uint64_t to) {
  JsonArray changes;
  for (const std::string& name : find_changes_at_home(history, from, to)) {
    JsonObject change{{"Name", scope_home_service(history, name)}};
    for (const auto& [key, revision] : {std::pair("Before", from), std::pair("After", to)})
      if (const RecordedHome* recorded = history.home_of(revision))
        if (const HomeService* service = recorded->release.find(name))
          change[key] = JsonObject{{"Image", service->image}, {"ImageID", service->image_id}};
    changes.push_back(std::move(change));
  }
  return changes;
}

Result<> check_may_change_home(const SwarmWriter& writer, const ProjectHome& home) {
  if (writer.rights().is_limited())
    return writer.rights().deny_without_admin("changing a project that has containers on a node");
  const Node* node = find_home_node(writer.store(), home);
  if (!node)
    return fail(Code::kInvalid,
                fmt::format("the project's home, node {}, is no longer in the swarm", home.hostname));
  if (node->state != NodeState::kReady)
    return fail(Code::kInvalid,
                fmt::format("the project's home, node {}, is down", node->description.hostname));
  return {};
}

}  // namespace panal::stacks
