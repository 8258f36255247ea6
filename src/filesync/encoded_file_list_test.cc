#include "filesync/encoded_file_list.h"

#include <doctest/doctest.h>

namespace panal {

static buildkit::Packet make_stat_packet(const std::string& path, int64_t size) {
  buildkit::Packet packet;
  packet.mutable_stat()->set_path(path);
  packet.mutable_stat()->set_size(size);
  return packet;
}

TEST_CASE("a file list keeps the entries of STAT packets in order") {
  const std::string long_path(300, 'x');  // its length takes two bytes
  EncodedFileList list;
  CHECK(list.append_packet(make_stat_packet("a", 1).SerializeAsString()));
  CHECK(list.append_packet(make_stat_packet(long_path, 2).SerializeAsString()));
  list.append(make_stat_packet("c", 3).stat());
  const auto entries = list.decode();
  REQUIRE(entries);
  REQUIRE(entries->size() == 3);
  CHECK((*entries)[0].path() == "a");
  CHECK((*entries)[1].path() == long_path);
  CHECK((*entries)[2].size() == 3);
}

TEST_CASE("a file list does not take other packets for entries") {
  buildkit::Packet data = make_stat_packet("a", 1);
  data.set_type(buildkit::Packet::DATA);
  const std::string valid = make_stat_packet("a", 1).SerializeAsString();
  EncodedFileList list;
  CHECK(!list.append_packet(""));
  CHECK(!list.append_packet(data.SerializeAsString()));
  CHECK(!list.append_packet(valid + valid));
  CHECK(!list.append_packet(valid.substr(0, valid.size() - 1)));
  CHECK(list.empty());
}

TEST_CASE("a malformed entry fails when the file list is decoded") {
  EncodedFileList list;
  REQUIRE(list.append_packet("\x12\x02\x0a\x05"));  // the path is longer than the entry
  CHECK(!list.decode());
  CHECK(!EncodedFileList::load(list.encoded(), [](buildkit::Stat&) { return false; }));
}

TEST_CASE("a file list loads the entries of a stored context list and applies edits") {
  buildkit::ContextList stored;
  EncodedFileList received;
  for (const char* path : {"a", "b"}) {
    const buildkit::Packet packet = make_stat_packet(path, 7);
    *stored.add_entries() = packet.stat();
    REQUIRE(received.append_packet(packet.SerializeAsString()));
  }
  const auto unedited =
      EncodedFileList::load(stored.SerializeAsString(), [](buildkit::Stat&) { return false; });
  REQUIRE(unedited);
  CHECK((*unedited == received));

  const auto edited = EncodedFileList::load(stored.SerializeAsString(), [](buildkit::Stat& entry) {
    if (entry.path() != "a") return false;
    entry.set_size(-1);
    return true;
  });
  REQUIRE(edited);
  CHECK((*edited != received));
  const auto entries = edited->decode();
  REQUIRE(entries);
  REQUIRE(entries->size() == 2);
  CHECK((*entries)[0].size() == -1);
  CHECK((*entries)[1].size() == 7);
}

}  // namespace panal
