using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Settings;

public sealed class SizeTests
{
    [Theory]
    [InlineData("8GiB", 8L << 30)]
    [InlineData("2 GiB", 2L << 30)]
    [InlineData("1.5gib", 3L << 29)]
    [InlineData("512Mi", 512L << 20)]
    [InlineData("8GB", 8_000_000_000)]
    [InlineData("8G", 8_000_000_000)]
    [InlineData("100B", 100)]
    [InlineData("8_589_934_592", 8L << 30)]
    [InlineData("8.589934592e+09", 8L << 30)]
    [InlineData("0x1B", 27)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void Sizes_accept_units(string text, long bytes)
    {
        var (settings, faults) = StartLineRun.Of(
            "", ("ETCD_QUOTA_BACKEND_BYTES", text), ("QUORATE_DISK_RESERVE_BYTES", text));

        Assert.Empty(faults);
        Assert.Equal((bytes, bytes), (settings.Node.QuotaBytes, settings.Node.DiskReserveBytes));
    }

    [Theory]
    [InlineData("GiB")]
    [InlineData("1,5GiB")]
    [InlineData("1.5")]
    [InlineData("8XB")]
    [InlineData("-1MiB")]
    [InlineData("9999999TiB")]
    [InlineData("9223372036854775808")]
    [InlineData("1e99")]
    public void Invalid_size_is_rejected_with_examples(string text) => Assert.Equal(
        $"--disk-reserve-bytes '{text}' is not a number of bytes, such as 1048576, 512MiB or 8GiB",
        StartLineRun.Of($"--disk-reserve-bytes={text}").Fault);
}
