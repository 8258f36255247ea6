#include "access/volume_names.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace panal::access {

namespace {

constexpr std::string_view kSlotCharacters = "0123456789";
constexpr std::string_view kIdCharacters = "0123456789abcdefghijklmnopqrstuvwxyz";
constexpr std::string_view kNameCharacters =
    "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-";
constexpr size_t kIdLength = 25;

std::vector<std::string_view> node_ids(const Store& store) {
  std::vector<std::string_view> ids;
  ids.reserve(store.nodes.size());
  for (const auto& [id, node] : store.nodes) ids.emplace_back(id);
  return ids;
}

std::vector<std::string_view> node_hostnames(const Store& store) {
  std::vector<std::string_view> hostnames;
  hostnames.reserve(store.nodes.size());
  for (const auto& [id, node] : store.nodes) hostnames.emplace_back(node.description.hostname);
  return hostnames;
}

// Tracks every position in a volume's name at which the input so far can end.
class NameMatcher {
 public:
  explicit NameMatcher(std::string_view volume)
      : has_slot_(volume.ends_with(kSlotTemplate)),
        stem_(volume.substr(0, volume.size() - (has_slot_ ? kSlotTemplate.size() : 0))) {}

  bool is_at_start() const { return positions_.contains(0); }
  bool can_match() const { return !positions_.empty(); }
  bool has_matched() const { return positions_.contains(end()); }

  void read_text(std::string_view text) {
    for (size_t i = 0; i < text.size() && can_match(); ++i) read_one(text.substr(i, 1));
  }
  void read_one(std::string_view characters) {
    for (const size_t position : std::exchange(positions_, {})) advance(position, characters);
  }
  void read_one_or_more(std::string_view characters) {
    read_one(characters);
    // The loop also visits the positions that it adds.
    for (const size_t position : positions_) advance(position, characters);
  }
  void read_any(const std::vector<std::string_view>& texts) {
    const NameMatcher start = *this;
    positions_.clear();
    for (const std::string_view text : texts) {
      NameMatcher branch = start;
      branch.read_text(text);
      positions_.merge(branch.positions_);
    }
  }
  // A task of a global service has its node's ID in place of a number.
  void read_slot(const Store& store) {
    NameMatcher global = *this;
    global.read_any(node_ids(store));
    read_one_or_more(kSlotCharacters);
    positions_.merge(global.positions_);
  }

 private:
  // All digits of the slot count as one position.
  size_t end() const { return stem_.size() + (has_slot_ ? 1 : 0); }

  void advance(size_t position, std::string_view characters) {
    if (position < stem_.size()) {
      if (characters.contains(stem_[position])) positions_.insert(position + 1);
    } else if (has_slot_ && characters.find_first_of(kSlotCharacters) != std::string_view::npos) {
      positions_.insert(end());
    }
  }

  bool has_slot_;
  std::string_view stem_;
  std::set<size_t> positions_ = {0};
};

// Returns false for an action that is not understood.
bool read_action(const Store& store, const std::string& service, const Labels& labels,
                 std::string_view action, NameMatcher& matcher) {
  if (action == ".Service.Name") {
    matcher.read_text(service);
  } else if (action == ".Task.Slot") {
    matcher.read_slot(store);
  } else if (action == ".Task.Name") {
    matcher.read_text(service + ".");
    matcher.read_one_or_more(kNameCharacters);
  } else if (action == ".Service.ID" || action == ".Task.ID" || action == ".Node.ID") {
    for (size_t i = 0; i < kIdLength; ++i) matcher.read_one(kIdCharacters);
  } else if (action == ".Node.Hostname") {
    // A node of any name may join, but at the start that would match the volumes of all stacks.
    if (matcher.is_at_start())
      matcher.read_any(node_hostnames(store));
    else
      matcher.read_one_or_more(kNameCharacters);
  } else {
    const auto label = std::ranges::find_if(labels, [action](const auto& entry) {
      return action == "index .Service.Labels \"" + entry.first + "\"" ||
             action == ".Service.Labels." + entry.first;
    });
    if (label == labels.end()) return false;
    matcher.read_text(label->second);
  }
  return true;
}

bool matches_template(const Store& store, const std::string& service, const Labels& labels,
                      std::string_view source, std::string_view volume) {
  NameMatcher matcher(volume);
  while (source.contains("{{")) {
    const size_t open = source.find("{{"), close = source.find("}}", open);
    matcher.read_text(trim(source.substr(0, open)));  // "{{-" removes white space.
    if (close == std::string_view::npos ||
        !read_action(store, service, labels, trim(source.substr(open + 2, close - open - 2)), matcher))
      return matcher.can_match();
    source.remove_prefix(close + 2);
  }
  matcher.read_text(source);
  return matcher.has_matched();
}

}  // namespace

bool names_volume(const Store& store, std::string_view name, std::string_view volume) {
  if (name == volume || !volume.ends_with(kSlotTemplate)) return name == volume;
  volume.remove_suffix(kSlotTemplate.size());
  if (name == volume || !name.starts_with(volume)) return false;
  const std::string slot(name.substr(volume.size()));
  return slot.find_first_not_of(kSlotCharacters) == std::string::npos || store.node(slot);
}

bool can_name_volume(const Store& store, const std::string& service, const Labels& labels,
                     std::string_view source, std::string_view volume) {
  if (!source.contains("{{")) return names_volume(store, source, volume);
  if (matches_template(store, service, labels, source, volume)) return true;
  if (!volume.ends_with(kSlotTemplate)) return false;
  volume.remove_suffix(kSlotTemplate.size());
  return std::ranges::any_of(node_ids(store), [&](std::string_view id) {
    return matches_template(store, service, labels, source, std::string(volume).append(id));
  });
}

}  // namespace panal::access
