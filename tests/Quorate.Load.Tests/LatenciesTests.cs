using FsCheck;
using FsCheck.Fluent;

namespace Quorate.Load.Tests;

public sealed class LatenciesTests
{
    private const long CountedMax = 240_000_000_000;

    [Fact]
    public void Latencies_are_accurate_to_one_percent_and_the_maximum_is_exact()
    {
        Prop.ForAll(Values(), value =>
        {
            var latencies = new Latencies();
            latencies.Record(value);
            latencies.Record(value * 2);
            var told = latencies.Percentile(0.5);
            return told >= value && told - value <= value / 100 && latencies.Max == value * 2;
        }).QuickCheckThrowOnFailure();
    }

    [Fact]
    public void Latencies_are_capped_at_four_minutes()
    {
        var latencies = new Latencies();
        latencies.Record(long.MaxValue);
        latencies.Record(2 * CountedMax);

        Assert.Equal(2, latencies.Count);
        Assert.InRange(latencies.Percentile(0.5), CountedMax, CountedMax + (CountedMax / 100));
        Assert.Equal(long.MaxValue, latencies.Max);
    }

    [Fact]
    public void Percentiles_are_those_of_the_sorted_values_within_one_percent()
    {
        Prop.ForAll(Values().Generator.NonEmptyListOf().ToArbitrary(), values =>
        {
            var latencies = new Latencies();
            foreach (var value in values)
            {
                latencies.Record(value);
            }

            var sorted = values.Order().ToList();
            return new[] { 0.5, 0.99, 0.999, 1.0 }.All(share =>
            {
                var exact = sorted[Math.Max(1, (int)((share * sorted.Count) + 0.5)) - 1];
                var told = latencies.Percentile(share);
                return told >= exact && told - exact <= exact / 100;
            });
        }).QuickCheckThrowOnFailure();
    }

    [Fact]
    public void Empty_histogram_has_no_percentiles()
    {
        Assert.Equal(0, new Latencies().Percentile(0.99));
    }

    [Fact]
    public void Subtracting_a_histogram_removes_its_samples()
    {
        var (all, early) = (new Latencies(), new Latencies());
        early.Record(1_000);
        all.Add(early);
        all.Record(5);

        all.Subtract(early);

        Assert.Equal(1, all.Count);
        Assert.Equal(5, all.Percentile(1.0));
    }

    // Sample all recorded orders of magnitude evenly, including zero.
    private static Arbitrary<long> Values() =>
        Gen.Choose(0, 37)
            .SelectMany(bits => Gen.Choose(int.MinValue, int.MaxValue).Select(noise => Spread(bits, noise)))
            .ToArbitrary();

    private static long Spread(int bits, int noise)
    {
        var top = (1L << bits) - 1;
        return Math.Clamp(top + (long)(noise / (double)int.MaxValue * top / 2), 0, CountedMax);
    }
}
