// Versioned secrets and configs. With the label panal.versions=N, an update that changes the content creates
// a new object under the same name. The old object is renamed to NAME.v1, NAME.v2 and so on, and the last N
// are kept for rollbacks. Services that refer to the name get a rolling update. To clients, these are
// ordinary objects whose content never changes.
#pragma once
#include "io/entropy.h"
#include "store/store.h"
#include "swarm/spec/label_scope.h"

namespace panal {

// Returns the number of previous versions to keep, or nullopt if the object is not versioned.
Result<std::optional<uint64_t>> parse_version_limit(const Labels& labels);
// Builds the command that replaces `current` with `next` and updates the services that use it. `next` gets a
// new ID, and must have the label panal.versions. The command also removes the unused versions beyond that
// limit.
Result<Command> change_content(const Store& store, Kind kind, const SecretObject& current, SecretObject next,
                               Entropy& entropy, WallTime time);
// Returns the version before the last change, or null if there is none.
const SecretObject* previous_version(const Store& store, Kind kind, const SecretObject& current);

// Returns the changes that make the previous version which `reference` uses the current one again, without a
// new ID. There are none unless the object belongs to `stack`, and the reference has its plain name.
Command restore_version(const Store& store, Kind kind, const NamedReference& reference,
                        const std::string& stack);

// Extends the removal of `name` to its earlier versions, and returns those that it removes. A version that a
// service uses stays as an ordinary object.
std::vector<SecretObject> remove_versions(const Store& store, Kind kind, const std::string& name,
                                          Command& command);
// Adds changes to the command that creates `name`, which turn the leftover versions of that name into
// ordinary objects. Release 0.5.0 left the versions of a removed object behind, and the new object must not
// inherit them.
void detach_versions(const Store& store, Kind kind, const std::string& name, Command& command);

// Versions that were recently removed with their object. `docker stack rm` and `docker secret rm $(docker
// secret ls -q)` list first and then remove each entry, and must not fail for one that is already gone.
class RemovedVersions {
 public:
  void add(const std::vector<SecretObject>& versions, MonoTime now);
  // Returns true and forgets the version if it was removed recently. `name` is its name, its ID or a prefix
  // of its ID.
  bool take(const std::string& name, MonoTime now);

 private:
  struct Entry {
    std::string id, name;
    MonoTime expires;
  };
  void drop_expired(MonoTime now);

  std::vector<Entry> entries_;
};

}  // namespace panal
