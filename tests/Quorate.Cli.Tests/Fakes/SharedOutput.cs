using System.Text;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>An output stream that a test can read while a command is still writing to it.</summary>
internal sealed class SharedOutput : MemoryStream
{
    private readonly Lock _gate = new();

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_gate)
        {
            base.Write(buffer.ToArray(), 0, buffer.Length);
        }
    }

    public override void WriteByte(byte value) => Write([value]);

    public override string ToString()
    {
        lock (_gate)
        {
            return Encoding.UTF8.GetString(ToArray());
        }
    }
}
