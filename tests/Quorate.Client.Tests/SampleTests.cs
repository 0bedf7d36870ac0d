using Samples;

namespace Quorate.Client.Tests;

/// <summary>The introductory sample works as documented.</summary>
public sealed class SampleTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task Invoice_sample_gives_consecutive_numbers_to_concurrently_added_invoices()
    {
        var book = new InvoiceBook(node.Client);

        var numbers = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => book.AddAsync($"invoice {i}")));

        Assert.Equal(Enumerable.Range(1, 12).Select(static i => (long)i), numbers.Order());
    }
}
