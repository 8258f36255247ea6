# Sources that the build generates in gen/.

set(gen ${CMAKE_BINARY_DIR}/gen)

# The version is in a C file, which link-time optimization does not see. A new version thus recompiles nothing else, and each program has
# the text once, where the upgrade tests replace it.
file(CONFIGURE OUTPUT gen/base/version.h CONTENT [[
#pragma once

extern "C" const char panal_version[];

namespace panal {
inline constexpr const char* kVersion = panal_version;
}
]] @ONLY)
file(CONFIGURE OUTPUT gen/version.c CONTENT "const char panal_version[] = \"@PROJECT_VERSION@\";\n" @ONLY)
add_library(panal_version STATIC ${gen}/version.c)

# The protobuf messages between nodes and those of BuildKit, for the lite runtime.
set(messages "")
file(GLOB protos CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/model/*.proto)
foreach(proto ${protos})
  cmake_path(GET proto STEM name)
  add_custom_command(OUTPUT ${gen}/${name}.pb.cc ${gen}/${name}.pb.h
    COMMAND protoc --cpp_out=${gen} -I ${CMAKE_SOURCE_DIR}/src/model ${proto}
    DEPENDS ${proto})
  list(APPEND messages ${gen}/${name}.pb.cc ${gen}/${name}.pb.h)
endforeach()
add_library(panal_wire STATIC ${messages})
target_compile_options(panal_wire PRIVATE -w)
target_link_libraries(panal_wire PUBLIC ${PROTOBUF_STATIC})

# The web UI, as ui/build has bundled it.
file(GLOB_RECURSE ui_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/ui/built/*)
add_custom_command(OUTPUT ${gen}/ui_files.cc
  COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/cmake/embed_ui.py ${CMAKE_SOURCE_DIR}/ui/built ${gen}/ui_files.cc
  DEPENDS ${ui_files} ${CMAKE_SOURCE_DIR}/cmake/embed_ui.py)
add_library(panal_ui_files STATIC ${gen}/ui_files.cc)

# The web server in the lab's demo images. It is a static program that the client embeds.
add_executable(lab-greeter src/lab/image/greeter.c)
set_target_properties(lab-greeter PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${gen} COMPILE_OPTIONS -Os LINK_OPTIONS "${use_lld};-static;-s")
file(CONFIGURE OUTPUT gen/lab-greeter.cc CONTENT [[
asm(".section .rodata\n"
    ".global panal_greeter, panal_greeter_end\n"
    "panal_greeter: .incbin \"@CMAKE_BINARY_DIR@/gen/lab-greeter\"\n"
    "panal_greeter_end: .byte 0\n"
    ".previous\n");
]] @ONLY)
# The cache of link-time optimization would not notice a change of the included file.
set_source_files_properties(${gen}/lab-greeter.cc PROPERTIES OBJECT_DEPENDS ${gen}/lab-greeter COMPILE_OPTIONS -fno-lto)
