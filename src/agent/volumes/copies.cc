#include "agent/volumes/copies.h"

#include "agent/volumes/copy_json.h"
#include "base/log.h"

namespace panal {

static constexpr size_t kMaxRecordBytes = 4 << 20;

// update() skips a record that equals `saved_text`, and none equals "unknown". An empty text must stay empty,
// because it means that the copy has no file.
static void force_next_write(VolumeCopy& copy) {
  if (!copy.saved_text.empty()) copy.saved_text = "unknown";
}

void VolumeCopies::load() {
  for (const std::string& name : files_->list(dir_).value_or(std::vector<std::string>{})) {
    if (!name.ends_with(".json")) continue;
    const auto text = files_->read(dir_ + "/" + name, kMaxRecordBytes);
    auto record = text ? decode_json<CopyRecord>(*text) : fail(text.error());
    if (!record) {
      log::error("ignoring a cluster volume whose stored record cannot be read",
                 {{"file", name}, {"error", record.error().message}});
      continue;
    }
    const CopyPtr copy = add(record->volume, record->ownership, record->node_id);
    copy->record = std::move(*record);
    copy->saved_text = *text;
    copy->may_be_stale = true;
  }
}

CopyPtr VolumeCopies::find(const std::string& id) const {
  const auto it = copies_.find(id);
  return it == copies_.end() ? nullptr : it->second;
}

CopyPtr VolumeCopies::find_by_name(const std::string& name) const {
  CopyPtr found;
  for (const auto& [id, copy] : copies_)
    if (copy->volume.name == name && !copy->volume.is_removed &&
        (!found || copy->ownership == Ownership::kAssigned))
      found = copy;
  return found;
}

CopyPtr VolumeCopies::find_namesake(const VolumeCopy& copy) const {
  for (const auto& [id, other] : copies_)
    if (id != copy.id() && other->volume.name == copy.volume.name && !other->volume.is_removed &&
        other->ownership != Ownership::kAssigned)
      return other;
  return nullptr;
}

CopyPtr VolumeCopies::add(ClusterVolume volume, Ownership ownership, std::string node_id) {
  const auto copy = std::make_shared<VolumeCopy>();
  copy->volume = std::move(volume);
  copy->ownership = ownership;
  copy->node_id = std::move(node_id);
  copies_[copy->id()] = copy;
  return copy;
}

Task<Result<>> VolumeCopies::update(CopyPtr copy, Edit edit) {
  const auto lock = co_await copy->record_mutex.lock(loop_);
  if (find(copy->id()) != copy) co_return fail(Code::kNotFound, "the volume has been removed");
  CopyRecord record = copy->record;
  record.volume = copy->volume;
  record.ownership = copy->ownership;
  record.node_id = copy->node_id;
  if (edit) edit(record);
  std::string text = encode_json(record);
  if (text == copy->saved_text) co_return Result<>{};

  const auto write = [this, &text, path = path_of(*copy), is_new = copy->saved_text.empty()]() -> Result<> {
    // The directory may not exist before a copy's first record. Syncing its parent makes its creation
    // durable.
    if (is_new) {
      TRYV(files_->make_dirs(dir_));
      TRYV(files_->sync_dir(dir_.substr(0, dir_.rfind('/'))));
    }
    TRYV(replace_file(*files_, path, text));
    return files_->sync_dir(dir_);
  };
  if (const auto written = co_await blocking(loop_, write); !written) {
    // The file may have either content now, so the next update must write it in any case.
    force_next_write(*copy);
    co_return fail(wrap("save the state of the volume", written.error()));
  }
  copy->record = std::move(record);
  copy->saved_text = std::move(text);
  co_return Result<>{};
}

Task<Result<>> VolumeCopies::rewrite(CopyPtr copy) {
  force_next_write(*copy);
  return update(std::move(copy));
}

Task<Result<>> VolumeCopies::erase(CopyPtr copy) {
  const auto term = copy->term;
  const auto lock = co_await copy->record_mutex.lock(loop_);
  const auto remove = [this, path = path_of(*copy)] { return files_->remove(path); };
  if (auto removed = co_await blocking(loop_, remove); !removed && removed.error().code != Code::kNotFound)
    co_return removed;
  copy->saved_text.clear();
  // The copy may have got a new role during the removal, and its reconciler then writes a new record.
  if (term->is_cancelled()) co_return Result<>{};
  copies_.erase(copy->id());
  notify(*copy);
  co_return Result<>{};
}

void VolumeCopies::end_term(VolumeCopy& copy) {
  copy.is_ready_for_role = false;
  copy.error.clear();
  std::exchange(copy.term, std::make_shared<CancelToken>())->cancel();
  notify(copy);
}

void VolumeCopies::notify(VolumeCopy& copy) {
  copy.changed.notify(loop_);
  notify_all();
}

void VolumeCopies::notify_all() {
  changed.notify(loop_);
  status_changed.emit();
}

}  // namespace panal
