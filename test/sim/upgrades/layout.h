// The services of a simulated project, and where they keep their data. The checkers know from this what a
// checkpoint has to cover, without Panal's loader.
#pragma once
#include "sim/lifetimes/world.h"

namespace panal::upgrade_sim {

using lifetime_sim::World;

inline const std::string kDirectory = "/srv/shop", kNeighbor = "neighbor";

struct Store {
  enum class Kind { kFiles, kSqlite, kSqliteFile, kPostgres };
  enum class Exclusion { kNone, kLabel, kSize, kShare };

  std::string source = {};  // as in the Compose file
  std::string path = {};    // on the host
  Kind kind = Kind::kFiles;
  Exclusion exclusion = Exclusion::kNone;
  bool is_large = false;
  std::string parent = {};  // If set, it is the subdirectory `cache` in the mount of that store.

  // Returns the files to which each write goes, by their paths relative to the mount.
  std::vector<std::string> list_files() const;
};

enum class Role { kApplication, kDatabase, kWorker, kJob, kProxy };

struct Service {
  Role role = Role::kApplication;
  std::string family = {};  // The services of a family are upgraded together, and share a schema.
  std::vector<std::string> stores = {}, read_only_stores = {};
  bool uses_database = false;
  bool has_depends_on = true;  // Otherwise, its environment has the database's host name.
  std::string restart_policy = {};
  bool is_enabled = true;
  int version = 0;

  bool listens() const { return role != Role::kWorker && role != Role::kJob; }
};

struct Layout {
  std::map<std::string, Store> stores = {};
  std::map<std::string, Service> services = {};
  bool has_outside_client = false;  // It stays connected to a published port of the database.
  int setting = 0;

  static Layout draw(World& world);
  std::string write() const;
  // Returns the references, by service.
  lifetime_sim::Texts list_images() const;
  // Returns the stores to which the service writes, also through the database.
  std::vector<std::string> list_stores(const std::string& service) const;
  std::string name_mount(const std::string& store) const;
};

}  // namespace panal::upgrade_sim
