# The compiler and the flags of all targets.

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Panal needs clang 19 or newer, but the compiler is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. GCC 12 "
                      "miscompiles coroutines, and later versions are untested. Run scripts/setup, or set CC and CXX, and remove the build directory.")
endif()
# Debian names the linker after its version.
string(REGEX MATCH "^[0-9]+" clang_major ${CMAKE_CXX_COMPILER_VERSION})
find_program(PANAL_LLD NAMES ld.lld-${clang_major} ld.lld REQUIRED)
string(REGEX REPLACE ".*/ld\\." "-fuse-ld=" use_lld ${PANAL_LLD})
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

include(cmake/build_types.cmake)

find_program(CCACHE ccache)
if(CCACHE)
  # In depend mode, a cache miss does not run the preprocessor a second time.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()
# Without timestamps in the precompiled headers, ccache can reuse the results of an earlier clone at the same path.
add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")

add_compile_options(-Wall -Wextra -Wno-missing-field-initializers -Wno-deprecated-declarations)
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-missing-designated-field-initializers>)
if(PANAL_WERROR)
  add_compile_options(-Werror)
endif()
add_compile_options(-fno-omit-frame-pointer -ffunction-sections -fdata-sections)
add_link_options(${use_lld} -Wl,--gc-sections,--as-needed)
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED)
include_directories(${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/gen)

# AddressSanitizer already catches null pointers and out-of-bounds accesses. Calling its checks instead of inlining them halves the
# amount of code to compile.
set(address_sanitizer -fsanitize=address,undefined,float-cast-overflow -fno-sanitize=null,object-size,vptr,alignment -fno-sanitize-recover=all
    "SHELL:-mllvm -asan-instrumentation-with-call-threshold=0")
if(PANAL_SANITIZE STREQUAL address)
  add_compile_options(${address_sanitizer})
  add_link_options(-fsanitize=address,undefined)
elseif(PANAL_SANITIZE)
  add_compile_options(-fsanitize=${PANAL_SANITIZE})
  add_link_options(-fsanitize=${PANAL_SANITIZE})
endif()
if(PANAL_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL Quick)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()
if(PANAL_SANITIZE)
  add_compile_options(-g1)  # Reports need line numbers.
endif()
if(PANAL_COVERAGE)
  # The counters live in a mapped file (%c), so they survive SIGKILL and the sandbox of panal-unpack. All processes of one program
  # share that file (%m).
  set(coverage -fprofile-instr-generate=${CMAKE_BINARY_DIR}/profiles/%c%m.profraw)
  add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:${coverage};-fcoverage-mapping>" "SHELL:-mllvm -runtime-counter-relocation")
  add_link_options($<$<LINK_LANGUAGE:CXX>:${coverage}>)
endif()
if(PANAL_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
  if(NOT PANAL_FUZZ_COMPARISONS)
    add_compile_options(-fno-sanitize-coverage=trace-cmp,indirect-calls,stack-depth)
  endif()
endif()
