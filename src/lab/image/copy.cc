#include "lab/image/copy.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "base/fd.h"
#include "base/text.h"
#include "cli/image/commands.h"
#include "cli/image/reference.h"

namespace panal {

/// Under what name the source has it now. With a tag where it has one: Docker's engines would else give all
/// of the repository's.
static Result<std::string> fetched(ImageSource& source, const std::string& image) {
  const cli::ImageName name = cli::split_name(image);
  const std::string whole = name.tag.empty() && name.digest.empty() ? image + ":latest" : image;
  for (const std::string& one : {whole, image}) {  // the second one may be an id
    const auto known = source.engine.get(cli::image_path(one, "/json"));
    if (known) return one;
    if (known.error().code != Code::kNotFound) return fail(known.error());
  }
  cli::tell_missing(image);
  TRYV(cli::pull_image(source.engine, source.config, image, "", false, stderr, false));
  return whole;
}

/// Without a name: it goes with its last descriptor, whatever ends this program.
static Result<Fd> make_passing_file(const std::string& room) {
  std::string name = room + "/images.XXXXXX";
  Fd file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "create", name));
  ::unlink(name.c_str());
  return file;
}

static Result<> load_from(int archive, cli::Engine& target) {
  return cli::load_archive(target, archive, ::isatty(1) == 0);
}

Result<> copy_images(ImageSource& source, const std::vector<std::string>& images, cli::Engine& target,
                     const std::string& room) {
  std::string query;
  for (const auto& image : images) {
    TRY(const std::string name, fetched(source, image));
    query += (query.empty() ? "?names=" : "&names=") + url_encode(name);
  }
  TRY(const Fd archive, make_passing_file(room));
  Result<> written;
  TRYV(source.engine.stream("GET", "/images/get" + query, [&](std::string_view data) {
    written = write_all(archive.get(), data);
    return written.has_value();
  }));
  TRYV(written);
  ::lseek(archive.get(), 0, SEEK_SET);
  return load_from(archive.get(), target);
}

Result<> load_image_file(const std::string& file, cli::Engine& target) {
  const Fd archive(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!archive) return fail(sys_error(errno, "open", file));
  return load_from(archive.get(), target);
}

}  // namespace panal
