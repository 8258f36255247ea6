// Real directories for the tests of volume streams and backups: random changes, snapshots, and a description
// of a tree that shares no code with the product.
#pragma once
#include <random>
#include <string>
#include <vector>

#include "io/volume_pool.h"

namespace panal::test {

// A new directory below TMPDIR, which is removed with the object.
class ScratchDirectory {
 public:
  ScratchDirectory();
  ScratchDirectory(const ScratchDirectory&) = delete;
  ~ScratchDirectory();
  // Creates a directory in it, and returns its path.
  std::string make(const std::string& name) const;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Returns one line for each entry, with everything that a copy must preserve.
std::string describe_tree(const std::string& root);
// Returns the first line of one description that the other lacks, or "".
std::string first_difference(const std::string& expected, const std::string& actual);

std::string random_bytes(uint64_t seed, size_t size);

// Makes random changes of all kinds below a directory. Few names are in use, so they often collide.
class TreeMutator {
 public:
  TreeMutator(std::string root, uint64_t seed) : root_(std::move(root)), random_(seed) {}
  void mutate(int change_count);

 private:
  uint64_t below(uint64_t limit) { return random_() % limit; }
  // Returns an existing path with that type, or with any if it is 0. It falls back to the root.
  std::string pick(uint32_t type);
  std::string pick_name();
  void change_names();
  void change_data();
  void change_metadata();

  std::string root_;
  std::mt19937_64 random_;
};

// Snapshots `live_dir` into the new manifest `name` in `store`. It clones the files if the file system can,
// and copies them otherwise.
VolumeTree take_test_snapshot(const std::string& live_dir, const std::string& store, const std::string& name);

}  // namespace panal::test
