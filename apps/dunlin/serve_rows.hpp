#pragma once

#define DUNLIN_SERVE_ROWS(ROW) \
  ROW("Start", add_serve) ROW("Start", add_ready) ROW("Operate", add_grow)
