/// RUN FORMS: one number for all that a policy may demand of a run of pages, except the tier of its
/// object. The sums of a bucket count its runs by form, so this is a stored format.
#pragma once

#include "messages/dunlin/v1/common.pb.h"
#include "messages/set_id.hpp"

#include <algorithm>
#include <bit>

namespace dunlin::sizes {

inline constexpr std::uint32_t on_ssd = 1U << 8U, on_hdd = 1U << 9U, length_bits = 0xFFU;

/// The form is the id of the first set of that class and kind, plus the preferred device. A coded
/// class copies short runs, so the form of copies also says how many bits their length has. That is
/// left out for the founding class, which has no code, and for lengths that are always coded.
inline std::uint32_t form_of(const v1::PageRun& run) {
  constexpr std::uint32_t bits_min = 12, bits_max = 24;
  const auto class_id = classes::class_of(run.replica_set());
  const auto kind = classes::kind_of(run.replica_set());
  auto form = classes::set_id(class_id, kind);
  if (classes::has_mark(run.first_page(), classes::ssd_mark)) form |= on_ssd;
  if (classes::has_mark(run.first_page(), classes::hdd_mark)) form |= on_hdd;
  const auto bits = static_cast<std::uint32_t>(std::bit_width(run.length()));
  if (class_id != 0 && kind == classes::set_kind::copies && bits <= bits_max)
    form |= std::max(bits, bits_min);
  return form;
}

/// Returns a layout with the longest run of that form. A plan that it meets is met by all of them.
inline v1::Layout longest_of_form(std::uint32_t form) {
  v1::Layout layout;
  auto& run = *layout.add_runs();
  run.set_replica_set(classes::set_id(classes::class_of(form), classes::kind_of(form)));
  run.mutable_first_page()->assign(classes::device_mark_offset, '\0');
  if ((form & on_ssd) != 0) run.mutable_first_page()->append(classes::ssd_mark);
  if ((form & on_hdd) != 0) run.mutable_first_page()->append(classes::hdd_mark);
  const auto bits = form & length_bits;
  run.set_length(bits == 0 ? UINT64_MAX : (std::uint64_t{1} << bits) - 1);
  return layout;
}

}  // namespace dunlin::sizes
