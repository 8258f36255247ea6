// The user's commands. They work on any manager, and only change the stored objects, which the leader reads.
#pragma once
#include "git/host.h"

namespace panal::git {

// Adds a source or changes it, unless the repository cannot be fetched or has no such project. A new
// source gets `local_node_id` as its default home, and the start of `unique_id` as its ID.
Task<Result<GitFollowResponse>> follow(Host& host, std::string local_node_id, std::string unique_id,
                                       GitFollowRequest request, CancelToken& cancel);

// Polls all sources at once, and retries the projects that wait.
Result<> request_sync(ObjectEdit& objects);
Result<> request_redeployment(ObjectEdit& objects, const GitTargetRequest& request);
enum class Following { kPaused, kResumed };
// An empty target stands for everything.
Result<> set_following(ObjectEdit& objects, const std::string& target, Following following);
// Leaves the stacks as they are.
Result<> stop_following(ObjectEdit& objects, const std::string& target);

}  // namespace panal::git
