# Draws docs/images/growth.svg, from the repository's root: gnuplot benchmarks/growth.gnuplot
# The data are lines that ApplyBenchmark and 'compare --parts subscribers' print: curve, x, median, least, most.
set terminal svg size 960,560 font "sans,13" background "white"
set output "docs/images/growth.svg"
set multiplot layout 2,3
set logscale x
set yrange [0:*]
set grid
unset key
curves = "events sources labels payload subscribers"
array names = ["events in the log", "sources, chosen at random", "labels of an event", "payload, bytes", "subscribers of everything"]
do for [i = 1:words(curves)] {
  set xlabel names[i]
  set ylabel (i < 5 ? "µs of apply for an append" : "µs of the whole machine for an append")
  set format x (i < 3 ? "10^{%L}" : "%g")
  plot "< grep '^" . word(curves, i) . " ' docs/images/growth.txt" using 2:3:4:5 with yerrorlines linewidth 2 pointtype 7 pointsize 0.5
}
unset multiplot
