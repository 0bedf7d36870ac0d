namespace Quorate.Node.Tests;

public sealed class EntryAgesTests
{
    private readonly EntryAges _ages = new();

    [Fact]
    public void Entry_age_is_the_time_since_its_index_or_a_higher_one_was_first_recorded()
    {
        _ages.Record(10, 0);
        _ages.Record(10, 3000);
        _ages.Record(20, 5000);

        Assert.Equal([7000, 2000, 2000, 0], ((ulong[])[10, 11, 20, 21]).Select(index => _ages.AgeMs(index, 7000)));
    }

    [Fact]
    public void Dropping_old_samples_never_overstates_the_age_of_an_entry()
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
