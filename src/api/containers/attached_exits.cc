#include "api/containers/attached_exits.h"

namespace panal {

static constexpr auto kExitReadableFor = 1s;

static bool is_attached_to(const AttachedExits::Attachment& attachment, const std::string& reference) {
  constexpr size_t kMinPrefixLength = 12;
  return reference == attachment.name ||
         (reference.size() >= kMinPrefixLength && attachment.id.starts_with(reference));
}

std::shared_ptr<AttachedExits::Attachment> AttachedExits::add(const Container& c) {
  if (!c.host.auto_remove) return nullptr;
  std::erase_if(attachments_, [](const auto& entry) { return entry.expired(); });
  auto attachment = std::make_shared<Attachment>(Attachment{.id = c.id, .name = c.name});
  attachments_.push_back(attachment);
  return attachment;
}

void AttachedExits::keep(Loop& loop, std::shared_ptr<Attachment> attachment, const LiveContainer& live) {
  if (!attachment || live.record.state.phase != Phase::kRemoving) return;
  // The original would keep its image's layers pinned.
  attachment->exited = std::make_shared<LiveContainer>(live.record);
  attachment->exited->memory.removed = true;
  loop.call_after(kExitReadableFor, [attachment] { attachment->exited.reset(); });
}

Result<LivePtr> AttachedExits::find(Containers& containers, const std::string& reference) const {
  Result<LivePtr> found = containers.find(reference);
  if (found || found.error().code != Code::kNotFound) return found;
  for (auto entry = attachments_.rbegin(); entry != attachments_.rend(); ++entry)
    if (const auto attachment = entry->lock();
        attachment && attachment->exited && is_attached_to(*attachment, reference))
      return attachment->exited;
  return found;
}

void AttachedExits::forget(const std::string& reference) {
  std::erase_if(attachments_, [&reference](const auto& entry) {
    const auto attachment = entry.lock();
    return !attachment || is_attached_to(*attachment, reference);
  });
}

}  // namespace panal
