-- The frame around a generated program. It returns what the program logged.
local entries, fuel = {}, 60

local function describe(v)
  local kind = type(v)
  if kind == 'number' then
    -- The signs of zero and NaN depend on constant folding.
    return v == 0 and '0' or v ~= v and 'nan' or tostring(v)
  elseif kind == 'string' then
    return "'" .. v .. "'"
  end
  return kind == 'boolean' and tostring(v) or kind
end

local function id(...) return ... end

local function log(...)
  local parts = {}
  for i = 1, select('#', ...) do parts[i] = describe((select(i, ...))) end
  entries[#entries + 1] = table.concat(parts, ',')
  return ...
end

local function dump(t) log(t[1], t[2], t[3], t[4], t[5], t.x, t.y) end

-- Every function and loop calls more, so that every program ends.
local function more()
  fuel = fuel - 1
  return fuel > 0
end

-- outcome hides the wording of runtime errors, which the recorded cases compare.
local function outcome(ok, ...)
  if ok then return ok, ... end
  local message = ...
  return ok, type(message) == 'string' and message:find(' ') and 'failed' or message
end

-- The metamethods of o1 and o2 log their calls.
local meta = {}
for _, event in ipairs{'add', 'sub', 'mul', 'div', 'mod', 'pow', 'concat', 'eq', 'lt', 'index', 'newindex', 'call'} do
  meta['__' .. event] = function(...) log(event, ...) return #event, 0 end
end
meta.__unm = function() return 9 end
local o1, o2 = setmetatable({}, meta), setmetatable({}, meta)

local function program(...)
  local n1, n2, n3, s1, s2, v1, v2, v3 = 1, 2, 3, 'a', 'b', nil, false, 7
  local t1, t2, f1, f2, list, saved = {}, {4, 5, x = 6}, id, log, {1, 2, 3}, {}
  do --[[program]] end
  for i = 1, #saved do log(saved[i]()) end
  log(n1, n2, n3, s1, s2, v1, v2, v3, unpack(list))
  dump(t1)
  dump(t2)
end

program(8, nil, 'z')
return table.concat(entries, ' ')
