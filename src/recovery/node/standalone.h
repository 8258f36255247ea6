// Saves and restores what a node has apart from a swarm's tasks: its standalone and Compose containers, its
// networks, and the settings and certificates of its HTTP ingress.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// Whether a backup has the container's record, so that a restore creates it again.
bool is_restorable(const Container& container);

struct StandaloneRecords {
  int64_t count = 0;          // of the containers
  std::string text;           // See standalone_format.h. It is empty if there is nothing to restore.
  int64_t omitted_count = 0;  // of the containers that exceed the size limit
};
Task<StandaloneRecords> export_standalone(const BackupEngine& engine, RollbackImages rollback_images = {});
// Returns the references of the images that those containers need: an ID if the tag has moved since.
std::set<std::string> standalone_images(const BackupEngine& engine);
// Whether the node has the image, and a restore could not pull it.
bool is_only_local_image(const BackupEngine& engine, const std::string& id);

// Call it after files were copied to `path`. Before the first start, they are part of the container's setup,
// as Compose's inline configs and secrets are, so a restore must not start it without them.
Result<> note_copied_files(Containers& containers, const Container& container, const std::string& path);
// Does the same for the Compose containers that Docker or a release before 0.15.0 has created.
Task<Result<>> note_earlier_copied_files(const BackupEngine& engine);
bool has_setup_files(Containers& containers, const Container& container);

// Creates what `request.containers` has and this node lacks, and the files of the projects, and starts the
// containers that ran and have their data. Returns notes for the user. It does all that it can before it
// fails, and can be repeated.
Task<Result<std::vector<std::string>>> restore_standalone(const BackupEngine& engine, NodeRequest request,
                                                          Cancel cancel);
// Whether a container exists that a rehearsal has created. A worker has no other sign of the rehearsal.
bool has_rehearsal_containers(const Containers& containers);

}  // namespace panal
