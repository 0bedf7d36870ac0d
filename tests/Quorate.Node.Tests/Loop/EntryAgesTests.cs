namespace Quorate.Node.Tests;

public sealed class EntryAgesTests
{
    private readonly EntryAges _ages = new();

    [Fact]
    public void Entry_age_is_the_time_since_the_log_first_reached_its_index()
    {
        _ages.Record(10, 0);
        _ages.Record(10, 3000);
        _ages.Record(20, 5000);

        Assert.Equal([7000, 2000, 2000, 0], ((ulong[])[10, 11, 20, 21]).Select(index => _ages.AgeMs(index, 7000)));
    }

    [Fact]
    public void Age_of_an_old_entry_may_be_slightly_underestimated_but_is_never_overestimated()
    {
        const int Seconds = 100_000;
        for (var at = 0; at <= Seconds; at++)
        {
            _ages.Record((ulong)at, at * 1000L);
        }

        foreach (var age in (int[])[1, 100, 5_000, 50_000, 99_000])
        {
            Assert.InRange(_ages.AgeMs((ulong)(Seconds - age), Seconds * 1000L), age * 995L, age * 1000L);
        }
    }
}
