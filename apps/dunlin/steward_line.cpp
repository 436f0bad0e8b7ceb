#include "apps/dunlin/steward_line.hpp"

#include "apps/dunlin/load.hpp"
#include "apps/dunlin/moves_view.hpp"

#include <fmt/format.h>

#include <iostream>
#include <thread>
#include <utility>

namespace dunlin::commands {

namespace {

constexpr std::chrono::milliseconds between_questions{500};

}  // namespace

v1::LayoutReport steward_line::ask(const v1::LayoutOrder& order,
                                   std::chrono::seconds patience) const {
  return send<v1::LayoutReport>(order_call("/layout", order), patience);
}

int steward_line::give(const v1::LayoutOrder& order) const {
  const auto report = ask(order);
  if (!report.refusal().empty()) return complain(report.refusal());
  std::cout << moves_text(report);
  if (order.only_plan())
    std::cout << fmt::format("nothing was done; to apply exactly this plan, add: --expect {}\n",
                             report.plan());
  else if (is_moving(report))
    std::cout << fmt::format("follow it: dunlin moves {} --watch\n", of.file);
  return done;
}

int steward_line::watch() const {
  std::string shown;
  for (;; std::this_thread::sleep_for(between_questions)) {
    const auto report = ask({});
    if (!report.refusal().empty()) return complain(report.refusal());
    if (!is_moving(report)) {
      std::cout << moves_text(report);
      return done;
    }
    auto text = progress_line(report);
    for (const auto& one : report.troubles())
      text += "trouble: " + one + "\n";
    if (std::exchange(shown, text) != text) std::cout << text << std::flush;
  }
}

}  // namespace dunlin::commands
