#include "client/openssl_loader.h"

#include <dlfcn.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace panal::client {

// Loading libssl also loads libcrypto.
static void* load_library() {
  const std::string name = "libssl.so." + std::to_string(OPENSSL_SHLIB_VERSION);
  if (void* loaded = ::dlopen(name.c_str(), RTLD_NOW | RTLD_LOCAL)) return loaded;
  std::fprintf(stderr, "%s\n", ::dlerror());
  std::_Exit(1);
}

void* load_openssl_function(const char* name) {
  static void* const kLibrary = load_library();
  if (void* found = ::dlsym(kLibrary, name)) return found;
  std::fprintf(stderr, "%s\n", ::dlerror());
  std::_Exit(1);
}

}  // namespace panal::client
