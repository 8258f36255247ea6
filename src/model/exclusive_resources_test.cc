#include "model/exclusive_resources.h"

#include <doctest/doctest.h>

namespace panal {

static Mount writable_mount(const std::string& source, const std::string& subpath = "") {
  Mount mount;
  mount.type = source.starts_with('/') ? "bind" : "volume";
  mount.source = source;
  mount.subpath = subpath;
  return mount;
}

static Mount read_only_mount(const std::string& source) {
  Mount mount = writable_mount(source);
  mount.read_only = true;
  return mount;
}

TEST_CASE("exclusive resources: a writable mount writes the data of the same volume or of a nested path") {
  const Mount volume = writable_mount("data"), bind = writable_mount("/srv/db");
  CHECK(writes_data_of({bind, volume}, {read_only_mount("data")}));
  CHECK_FALSE(writes_data_of({read_only_mount("data")}, {volume}));
  CHECK_FALSE(writes_data_of({volume}, {writable_mount("other")}));
  CHECK_FALSE(writes_data_of({writable_mount("")}, {writable_mount("")}));
  CHECK(writes_data_of({bind}, {writable_mount("/srv/")}));
  CHECK(writes_data_of({bind}, {writable_mount("/srv/db/wal")}));
  CHECK_FALSE(writes_data_of({bind}, {writable_mount("/srv/db2")}));
  CHECK_FALSE(writes_data_of({bind}, {writable_mount("/srv", "web")}));
}

TEST_CASE("exclusive resources: only a new writer takes a mount over") {
  ServiceSpec holder, writer, reader;
  holder.task.container.mounts = {writable_mount("/srv/db")};
  writer.task.container.mounts = {writable_mount("/srv/db/data")};
  reader.task.container.mounts = {read_only_mount("/")};
  CHECK(takes_over_from(holder, nullptr, writer));
  CHECK(takes_over_from(holder, &reader, writer));
  CHECK_FALSE(takes_over_from(holder, &writer, writer));
  CHECK_FALSE(takes_over_from(holder, nullptr, reader));
  CHECK_FALSE(takes_over_from(reader, nullptr, writer));
}

}  // namespace panal
