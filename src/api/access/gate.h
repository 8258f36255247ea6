// Decides whether a user may use a route at all, and whether the user sees the object that its path names.
// What a request would change is decided later, on the decoded request; see access/.
#pragma once
#include "access/rights.h"
#include "api/api.h"

namespace panal {

// The rights of a user, or those of a client with full access, in the current state. Do not keep them across
// a co_await.
access::Rights rights_of(ApiDeps& deps, const ApiUser* user);
access::StandaloneLabels standalone_labels_of(ApiDeps& deps);

// Replaces a name in the first argument with the object's ID, so that the handler cannot find another object.
// An object that the user does not see is not found, with the reason kAccessDenied.
Result<> admit_request(ApiDeps& deps, Call& call, Permission permission);
// The checks that only the node of a container or an exec can make. It also applies to forwarded requests.
Result<> admit_on_node(ApiDeps& deps, const Call& call, Permission permission);
bool must_redact(const ApiUser* user, Permission permission);

bool sees_container(const access::Rights& rights, const Container& container);
bool sees_event(const access::Rights& rights, const EngineEvent& event);
// Like access::check_image_name(), but it also protects the standalone containers of this node.
Result<> check_image_name(ApiDeps& deps, const ApiUser* user, const std::string& reference);

}  // namespace panal
