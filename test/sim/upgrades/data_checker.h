// Judges the data by the files on the disk and by what the containers have written:
//
// - Each acknowledged row is in the live data, unless a person's rollback with data has set it aside.
// - What was set aside stays as it is, until it returns or a person removes it.
// - No container starts on a torn copy, or on a mixture of stores that were copied together.
// - No data moves while a container that mounts it runs, and what a label excludes is never touched.
// - A store has one checkpoint. Each release from which an upgrade has failed may add two. None outlives its
//   lifetime while its services work, and the list has all other copies.
#pragma once
#include "project/state/data_sets.h"
#include "sim/upgrades/programs.h"

namespace panal::upgrade_sim {

class DataChecker {
 public:
  DataChecker(World& world, const Layout& layout, Programs& programs);

  // Must run between any two steps.
  void read_transfers();
  enum class Rewind { kForbidden, kRequested };
  void begin_command(Rewind rewind);
  // The command is a rollback, or has failed.
  void note_setback() { has_setback_ = true; }
  void end_command();
  // Precedes the removal of a set.
  void note_removal(const project::DataSet& set);
  // These two follow an expiry that no fault has disturbed.
  void check_leaks();
  void check_expiry();

  using StoredRows = std::set<std::pair<std::string, size_t>>;  // each with a store
  // Returns the acknowledged rows below a number that are not live.
  StoredRows list_missing_rows(size_t end) const;
  // The stores that the current command has copied or set aside.
  const std::set<std::string>& taken_stores() const { return batches_.back().stores; }

 private:
  using Rows = std::set<size_t>;
  // The stores that one command has taken, and the images that ran before it.
  struct Batch {
    std::set<std::string> stores = {}, images = {};
    auto operator<=>(const Batch&) const = default;
  };
  struct Departure {
    std::string store;
    size_t batch;
  };

  std::string find_store(const std::string& path) const;
  std::vector<InodePtr> find_files(const std::string& store) const;
  Rows read_rows(const std::string& store) const;
  void check_start(const SimContainer& container);
  void check_mixture(const std::string& store, const Departure& departure);
  void check_acknowledged_rows();
  void check_copies();

  World& world_;
  const Layout& layout_;
  const Programs& programs_;
  std::vector<Batch> batches_{1};
  std::map<InodePtr, Departure> departures_;   // of the files that have not been live since a command's end
  std::set<InodePtr> copies_;                  // those of them that were copied
  std::map<InodePtr, std::string> set_aside_;  // the others, with their content
  StoredRows absent_;                          // the rows that the stores have lacked after a command
  Rows split_;                                 // those that only some of their stores have had then
  bool has_setback_ = false;
  Rewind rewind_ = Rewind::kForbidden;
};

}  // namespace panal::upgrade_sim
