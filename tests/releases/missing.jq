# Prints each place where the input lacks or changes a value of $old[0].  Objects
# may have more keys; an array has to keep its length and order.
def missing($want; $path):
  if ($want | type) == "object" and type == "object" then
    ($want | keys[]) as $key
    | if has($key) then .[$key] | missing($want[$key]; "\($path).\($key)")
      else "\($path).\($key) is gone" end
  elif ($want | type) == "array" and type == "array" then
    if length != ($want | length)
    then "\($path) had \($want | length) elements and has \(length)"
    else keys[] as $i | .[$i] | missing($want[$i]; "\($path)[\($i)]") end
  elif . != $want then "\($path) was \($want | tojson[:80]) and is \(tojson[:80])"
  else empty end;

missing($old[0]; "")
