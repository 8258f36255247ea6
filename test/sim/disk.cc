#include "sim/disk.h"

#include <algorithm>

namespace panal::sim {

// The disk can stop at any call that changes something.
Result<> SimFiles::begin_call(const char* name, const std::string& path) {
  if (calls_left_ && (*calls_left_)-- == 0) {
    frozen_ = true;
    calls_left_.reset();
  }
  if (frozen_) return fail(Code::kInternal, std::string(name) + " " + path + ": the machine is off");
  if (failing_call_ != call_count_++) return {};
  ++errors;
  return fail(Code::kInternal, std::string(name) + " " + path + ": input/output error");
}

class SimFiles::Handle final : public DurableFiles::File {
 public:
  Handle(SimFiles& files, std::shared_ptr<Inode> inode, std::string path)
      : files_(files), inode_(std::move(inode)), path_(std::move(path)) {}

  Result<size_t> write(std::string_view data) override {
    TRYV(files_.begin_call("write", path_));
    size_t size = data.size();
    if (files_.short_writes && size > 1 && files_.random_.chance(0.2))
      size = 1 + files_.random_.below(size - 1);
    if (files_.free_bytes) {
      if (*files_.free_bytes == 0) {
        ++files_.errors;
        return fail(Code::kInternal, "write " + path_ + ": no space left on device");
      }
      size = std::min(size, *files_.free_bytes);
      *files_.free_bytes -= size;
    }
    inode_->cache += data.substr(0, size);
    return size;
  }
  Result<> sync() override {
    TRYV(files_.begin_call("fdatasync", path_));
    Inode& f = *inode_;
    if (files_.failing_syncs > 0) {  // Like Linux, report the error once and mark the pages clean.
      --files_.failing_syncs;
      ++files_.errors;
      f.clean_bytes = f.cache.size();
      return fail(Code::kInternal, "fdatasync " + path_ + ": input/output error");
    }
    f.disk.resize(f.clean_bytes, '\0');
    f.disk += f.cache.substr(f.clean_bytes);
    f.clean_bytes = f.cache.size();
    return {};
  }

 private:
  SimFiles& files_;
  std::shared_ptr<Inode> inode_;
  const std::string path_;
};

void SimFiles::change_directory(std::function<void(Directory&)> operation) {
  operation(entries_);
  unsynced_.push_back(std::move(operation));
}

Result<std::vector<std::string>> SimFiles::list(const std::string& dir) {
  if (dir == unlistable_directory) return fail(Code::kInternal, "read " + dir + ": too many open files");
  std::vector<std::string> out;
  for (const auto& [path, inode] : entries_)
    if (path.starts_with(dir + "/")) out.push_back(path.substr(dir.size() + 1));
  return out;
}

Result<std::string> SimFiles::read(const std::string& path, size_t limit_bytes) {
  auto it = entries_.find(path);
  if (it == entries_.end()) return fail(Code::kNotFound, "open " + path + ": no such file or directory");
  if (it->second->cache.size() > limit_bytes) return fail(Code::kTooLarge, path + ": more than the limit");
  return it->second->cache;
}

class SimFiles::FileReader final : public DurableFiles::Reader {
 public:
  explicit FileReader(std::shared_ptr<Inode> inode) : inode_(std::move(inode)) {}
  Result<std::string> read(uint64_t offset, size_t size) const override {
    return offset < inode_->cache.size() ? inode_->cache.substr(offset, size) : std::string();
  }

 private:
  const std::shared_ptr<Inode> inode_;
};

Result<std::shared_ptr<const DurableFiles::Reader>> SimFiles::open_to_read(const std::string& path) {
  auto it = entries_.find(path);
  if (it == entries_.end()) return fail(Code::kNotFound, "open " + path + ": no such file or directory");
  return std::make_shared<FileReader>(it->second);
}

Result<std::shared_ptr<DurableFiles::File>> SimFiles::open(const std::string& path) {
  auto it = entries_.find(path);
  if (it == entries_.end()) return fail(Code::kNotFound, "open " + path + ": no such file or directory");
  return std::make_shared<Handle>(*this, it->second, path);
}

Result<std::shared_ptr<DurableFiles::File>> SimFiles::create(const std::string& path) {
  TRYV(begin_call("open", path));
  auto it = entries_.find(path);
  if (it != entries_.end()) {
    it->second->cache.clear();
    it->second->clean_bytes = 0;
  } else {
    if (free_bytes && *free_bytes == 0) {
      ++errors;
      return fail(Code::kInternal, "open " + path + ": no space left on device");
    }
    change_directory([path, inode = std::make_shared<Inode>()](Directory& f) { f[path] = inode; });
  }
  return open(path);
}

Result<> SimFiles::rename(const std::string& from, const std::string& to) {
  TRYV(begin_call("rename", from));
  if (!exists(from)) return fail(Code::kNotFound, "rename " + from + ": no such file or directory");
  change_directory([from, to](Directory& f) {
    f[to] = f.at(from);
    f.erase(from);
  });
  return {};
}

Result<> SimFiles::remove(const std::string& path) {
  TRYV(begin_call("unlink", path));
  change_directory([path](Directory& f) { f.erase(path); });
  return {};
}

Result<> SimFiles::sync_dir(const std::string& dir) {
  TRYV(begin_call("fsync", dir));
  if (failing_syncs > 0) {
    --failing_syncs;
    ++errors;
    return fail(Code::kInternal, "fsync " + dir + ": input/output error");
  }
  synced_ = entries_;
  unsynced_.clear();
  return {};
}

Result<> SimFiles::remove_tree(const std::string& dir) {
  TRYV(begin_call("unlink", dir));
  change_directory([dir](Directory& f) {
    std::erase_if(f, [&](const auto& file) { return file.first.starts_with(dir + "/"); });
  });
  return {};
}

void SimFiles::tear_file(Inode& f) {
  if (f.cache.size() == f.clean_bytes && f.disk.size() == f.clean_bytes) return;
  const bool shrunk = f.disk.size() > f.clean_bytes;
  if (!shrunk || random_.chance(0.5)) {
    f.disk.resize(f.clean_bytes, '\0');
    std::string tail = f.cache.substr(f.clean_bytes, random_.below(f.cache.size() - f.clean_bytes + 1));
    if (random_.chance(0.3))
      for (size_t at = 0; at < tail.size(); at += 512)
        if (random_.chance(0.3))
          std::fill_n(tail.begin() + static_cast<long>(at), std::min<size_t>(512, tail.size() - at), '\0');
    if (random_.chance(0.1)) tail.append(random_.below(700), '\0');
    f.disk += tail;
  }
  f.cache = f.disk;
  f.clean_bytes = f.disk.size();
}

void SimFiles::reboot(bool power_lost) {
  frozen_ = false;
  calls_left_.reset();
  if (!power_lost) return;
  const size_t kept = random_.below(unsynced_.size() + 1);
  entries_ = synced_;
  for (size_t i = 0; i < kept; ++i) unsynced_[i](entries_);
  unsynced_.clear();
  for (auto& [path, inode] : entries_) tear_file(*inode);
  synced_ = entries_;
}

bool SimFiles::contains_text(std::string_view text) const {
  return std::ranges::any_of(
      entries_, [&](const auto& file) { return file.second->cache.find(text) != std::string::npos; });
}

void SimFiles::wipe() {
  entries_.clear();
  synced_.clear();
  unsynced_.clear();
}

}  // namespace panal::sim
