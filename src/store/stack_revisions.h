// Compares the revisions of a stack, and decides which ones its history keeps.
#pragma once
#include "store/store.h"

namespace panal {

// Whether a change from one spec to the other is worth a revision. A forced update, for example, is not.
bool is_same_in_history(ServiceSpec a, ServiceSpec b);
// Like is_same_in_history(), but ignores the number of replicas.
bool is_same_release(ServiceSpec a, const ServiceSpec& b);
// Like is_same_release(), but also ignores the versions of secrets and configs.
bool is_only_adjusted(ServiceSpec a, ServiceSpec b);

// Returns the ID that the secret or config with the ID `id` in revision `later` had in revision `earlier`.
std::string find_earlier_version(const StackHistory& history, std::string id, uint64_t earlier,
                                 uint64_t later);
// Returns the names of the secrets and configs whose content differs between two revisions.
std::set<std::string> find_changed_versions(const StackHistory& history, uint64_t earlier, uint64_t later);
// Returns the services whose containers at home differ between two revisions, by their names in the file.
std::set<std::string> find_changes_at_home(const StackHistory& history, uint64_t a, uint64_t b);

// Whether the revision was undone, or has added a spec that has failed.
bool introduces_failure(const StackHistory& history, const Revision& revision);
// Whether it introduces a failure, or has a spec that has never worked and has failed.
bool has_revision_failed(const StackHistory& history, const Revision& revision);
// Whether the last deployment has removed all services, as opposed to `stack rm`.
bool is_pruned_to_nothing(const StackHistory& history);
// Returns the default target of a rollback, or 0. It is the first of these that has not failed:
//
// 1. The last revision of an earlier release. A scale or new content of a secret is no release.
// 2. One that has only failures that the stack still has.
// 3. An earlier revision of the current release, which may equal the latest.
uint64_t previous_revision(const StackHistory& history);

// Returns the revisions whose images are in use.
std::set<uint64_t> revisions_with_images(const StackHistory& history);
// Returns their specs, and those that deployments are about to write, for all stacks.
std::vector<const RecordedSpec*> specs_with_images(const Store& store);
// Returns the IDs of the images that those revisions and deployments have at the projects' homes. With
// `among`, it may omit other IDs, which saves comparing the revisions of unrelated projects.
std::set<std::string> home_images_in_use(const Store& store, const std::set<std::string>* among = nullptr);

bool refers_to_network(const StackHistory& history, const std::string& id);
void drop_old_revisions(StackHistory& history);
// Lets a stack without services start a new history, unless its deployment may still be undone.
void forget_removed_stack(StackHistory& history);

}  // namespace panal
