#include "runtime/faults/faulty_ports.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::faults {

namespace {

class faulty_wire final : public links::wire {
public:
  faulty_wire(links::wire_ptr below, node_id peer, fault_switch& by)
      : below_{std::move(below)}, peer_{std::move(peer)}, by_{by} {}

  bool send(buffer frame) override {
    if (by_.calm()) return below_->send(std::move(frame));
    // A frame that was promised and cannot go would be a hole in the stream.
    return by_.hold(peer_, frame->size(), [below = below_, frame] {
      if (!below->send(frame)) below->close();
    });
  }
  bool send(buffer head, buffer body) override {
    return by_.calm() ? below_->send(std::move(head), std::move(body))
                      : wire::send(std::move(head), std::move(body));
  }

  void close() override { below_->close(); }

  void start(events handlers) override {
    const auto to = std::make_shared<events>(std::move(handlers));
    auto frame = [to, &by = by_, peer = peer_,
                  below = std::weak_ptr{below_}](std::string_view bytes) {
      if (by.calm()) return to->frame(bytes);
      if (by.hold(peer, bytes.size(), [to, held = std::string(bytes)] { to->frame(held); })) return;
      if (const auto open = below.lock()) open->close();
    };
    auto closed = [to, &by = by_, peer = peer_](ec reason) {
      if (by.calm() || !by.hold(peer, 0, [to, reason] { to->closed(reason); })) to->closed(reason);
    };
    below_->start({std::move(frame), std::move(closed)});
  }

  std::string peer_certificate() const override { return below_->peer_certificate(); }

private:
  const links::wire_ptr below_;
  const node_id peer_;
  fault_switch& by_;
};

class faulty_wires final : public links::wire_port {
public:
  faulty_wires(links::wire_port& below, fault_switch& by) : below_{below}, by_{by} {}

  result<void> listen(std::function<void(links::wire_ptr)> accepted) override {
    return below_.listen(std::move(accepted));
  }

  void dial(const node_id& peer, std::function<void(result<links::wire_ptr>)> done) override {
    if (by_.is_cut(peer)) return by_.after({}, [done] { done(ec::timed_out); });
    below_.dial(peer, [&by = by_, peer, done = std::move(done)](result<links::wire_ptr> made) {
      if (!made) return done(made.error());
      done(links::wire_ptr{std::make_shared<faulty_wire>(std::move(*made), peer, by)});
    });
  }

  void stop() override { below_.stop(); }

private:
  links::wire_port& below_;
  fault_switch& by_;
};

class faulty_bulk final : public links::bulk_port {
public:
  faulty_bulk(links::bulk_port& below, fault_switch& by) : below_{below}, by_{by} {}

  result<void> serve(handler requests) override { return below_.serve(std::move(requests)); }

  void exchange(const node_id& peer, links::bulk_message request, std::chrono::milliseconds timeout,
                std::function<void(result<links::bulk_message>)> done) override {
    if (by_.calm()) return below_.exchange(peer, std::move(request), timeout, std::move(done));
    const auto there_and_back = 2 * by_.delay(peer);
    if (by_.is_cut(peer) || there_and_back >= timeout)
      return by_.after(timeout, [done] { done(ec::timed_out); });
    by_.after(there_and_back, [&below = below_, peer, request, timeout, there_and_back, done] {
      below.exchange(peer, request, timeout - there_and_back, done);
    });
  }

  void stop() override { below_.stop(); }

private:
  links::bulk_port& below_;
  fault_switch& by_;
};

class faulty_disk final : public disk {
public:
  faulty_disk(disk& below, fault_switch& by) : below_{below}, by_{by} {}

  result<std::unique_ptr<file>> open(const std::string& path, mode how) override {
    return below_.open(path, how);
  }
  result<bool> exists(const std::string& path) override { return below_.exists(path); }
  result<void> remove(const std::string& path) override { return below_.remove(path); }
  result<void> rename(const std::string& from, const std::string& to) override {
    return below_.rename(from, to);
  }
  result<void> sync_folder(const std::string& folder) override {
    return below_.sync_folder(folder);
  }
  result<void> make_folder(const std::string& folder) override {
    return below_.make_folder(folder);
  }
  result<std::vector<std::string>> list(const std::string& folder) override {
    return below_.list(folder);
  }
  result<disk_space> space() override {
    auto real = below_.space();
    if (real && by_.disk_full())
      real->free_bytes = std::min(real->free_bytes, full_disk_free_bytes);
    return real;
  }

private:
  disk& below_;
  fault_switch& by_;
};

}  // namespace

std::unique_ptr<links::wire_port> make_faulty_wires(links::wire_port& below, fault_switch& by) {
  return std::make_unique<faulty_wires>(below, by);
}

std::unique_ptr<links::bulk_port> make_faulty_bulk(links::bulk_port& below, fault_switch& by) {
  return std::make_unique<faulty_bulk>(below, by);
}

std::unique_ptr<disk> make_faulty_disk(disk& below, fault_switch& by) {
  return std::make_unique<faulty_disk>(below, by);
}

}  // namespace dunlin::faults
