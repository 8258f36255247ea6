// Secrets and configs whose content changes under one name. The label panal.versions=N asks for it: an update
// with other content then makes a new object of that name, and what had the name stays as NAME.v1, NAME.v2,
// ... for those who go back, the last N of them. Services that use it by its name get the new one as an
// update of their own. For every client these are ordinary objects whose content never changes. Pure but for
// ids.
#pragma once
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

constexpr const char* kVersionsLabel = "panal.versions";
constexpr const char* kVersionOfLabel = "panal.version-of";

/// How many earlier ones are kept; none: its content does not change.
Result<std::optional<uint64_t>> parse_version_limit(const Labels& labels);
/// All that follows from another content for `now`. `next`: the new object, but for its id.
Result<Command> change_content(const Store& store, Kind kind, const SecretObject& current, SecretObject next,
                               Entropy& entropy, WallTime time);
/// What the object was before its last change; null when nobody knows.
const SecretObject* previous_version(const Store& store, Kind kind, const SecretObject& current);

/// Extends the removal of `name` to its earlier versions, and returns those that it removes. A version that a
/// service uses stays as an ordinary object.
std::vector<SecretObject> remove_versions(const Store& store, Kind kind, const std::string& name,
                                          Command& command);
/// Extends the creation of `name`. Release 0.5.0 left the versions of a removed object behind; they become
/// ordinary objects, so that the new object does not inherit them.
void detach_versions(const Store& store, Kind kind, const std::string& name, Command& command);

/// Versions that were recently removed with their object. `docker stack rm` and `docker secret rm $(docker
/// secret ls -q)` list first and then remove each entry, and must not fail for one that is already gone.
class RemovedVersions {
 public:
  void add(const std::vector<SecretObject>& versions, MonoTime now);
  /// True once for each version. `name` is its name, its ID or a prefix of its ID.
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
