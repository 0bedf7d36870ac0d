namespace Quorate.Load.Tests;

public sealed class OptionsTests
{
    [Theory]
    [InlineData("put=50,get=50", 50)]
    [InlineData("put=100", 100)]
    [InlineData("get=100, put=0", 0)]
    [InlineData("txn=30,put=10,renew=60", 10)]
    public void Percentages_that_sum_to_100_are_accepted(string text, int puts)
    {
        Assert.True(Mix.TryParse(text, out var mix));

        Assert.Equal(puts, Enumerable.Range(0, 100).Count(number => mix.KindAt(number) == OperationKind.Put));
        Assert.Equal(puts > 0, mix.Has(OperationKind.Put));
    }

    [Theory]
    [InlineData("")]
    [InlineData("put=50")]
    [InlineData("put=60,get=60")]
    [InlineData("put=-1,get=101")]
    [InlineData("scan=100")]
    [InlineData("put=fifty,get=50")]
    public void Invalid_percentages_are_rejected(string text)
    {
        Assert.False(Mix.TryParse(text, out _));
    }

    [Theory]
    [InlineData("127.0.0.1:2379", "127.0.0.1", 2379)]
    [InlineData("http://127.0.0.1:2379/", "127.0.0.1", 2379)]
    [InlineData("[::1]:80", "::1", 80)]
    [InlineData("localhost:1", "localhost", 1)]
    public void Endpoints_are_host_and_port(string text, string wantedHost, int wantedPort)
    {
        Assert.True(Endpoint.TryParse(text, out var host, out var port));

        Assert.Equal((wantedHost, wantedPort), (host, port));
    }

    [Fact]
    public void All_invalid_options_are_reported_together()
    {
        var options = new LoadOptions
        {
            Endpoints = ["nowhere"],
            Outstanding = 0,
            Keys = 0,
            Seconds = 0,
            Level = "mid",
            Mix = Mix.TryParse("txn=100", out var mix) ? mix : throw new InvalidOperationException(),
        };

        Assert.Equal(6, options.Validate().Count());
    }
}
