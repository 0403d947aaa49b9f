using Mesh.Splitting.StageFiles;
using Mesh.Splitting.StageHosting;
using Mesh.Splitting.Stages;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;
using static Expert.Worker.Tests.TestStages;

namespace Expert.Worker.Tests.StageFiles;

/// <summary>Each fetch has a new store, as after a restart.</summary>
public sealed class StageFetchTests : IDisposable
{
    /// <summary>For hashes and the headers of messages.</summary>
    private const int Overhead = 10_000;

    private readonly TemporaryFolder _folder = new();
    private Func<string, long> _free = _ => 1L << 40;

    private StageStore Store => new([_folder.Path], TimeProvider.System) { FreeSpace = _free };

    [Fact]
    public async Task A_fetch_goes_on_where_it_broke_and_a_complete_file_costs_one_message()
    {
        var file = FileOf(Back);
        await Assert.ThrowsAsync<IOException>(() => FetchAsync(Back, (sent, _) => sent > file.Length * 3 / 4 ? throw new IOException() : false));
        Assert.InRange(await FetchAsync(Back), 1, file.Length * 3 / 4);
        Assert.InRange(await FetchAsync(Back), 1, 400);
    }

    [Fact]
    public async Task Pieces_of_an_older_file_are_copied_unless_they_are_damaged()
    {
        var (first, last) = (await FetchAsync(Front), FileOf(Front).Pieces.First(piece => piece.Length > Overhead));
        Damage(Store.Of(Front).Path, last.Offset, keepsDate: true);
        Assert.InRange(await FetchAsync(Wider), 1, FileOf(Wider).Length - first + last.Length + Overhead);
    }

    [Fact]
    public async Task Only_what_is_damaged_is_sent_again()
    {
        await FetchAsync(Front);
        var (path, pieces) = (Store.Of(Front).Path, FileOf(Front).Pieces);
        File.AppendAllText(path, "more");
        Damage(path, pieces[0].Offset);
        Damage(path, pieces.Zip(pieces.Skip(1)).First(pair => pair.First.Offset + pair.First.Length < pair.Second.Offset).Second.Offset - 1);
        Assert.InRange(await FetchAsync(Front), 1, Overhead);
    }

    [Fact]
    public async Task A_piece_that_changes_on_its_way_is_refused()
    {
        Assert.Contains("wrong hash", (await Assert.ThrowsAsync<IOException>(() => FetchAsync(Front, (_, message) => message == StageMessage.Data))).Message);
        Assert.False(Store.Of(Front).IsComplete);
    }

    [Fact]
    public async Task Two_workers_that_share_a_folder_fetch_a_file_once() =>
        Assert.InRange((await Task.WhenAll(FetchAsync(Back), FetchAsync(Back))).Sum(), 1, FileOf(Back).Length + Overhead);

    [Fact]
    public async Task An_older_file_makes_room_unless_it_is_loaded()
    {
        await FetchAsync(Front);
        var old = Store.Of(Front).Path;
        _free = _ => File.Exists(old) ? 0 : 1L << 40;
        await using (File.OpenRead(old))
            Assert.StartsWith("Its disk is full: the stage needs", (await Assert.ThrowsAsync<IOException>(() => FetchAsync(Back))).Message);
        await FetchAsync(Back);
    }

    [Fact]
    public async Task A_file_goes_when_it_was_not_used_for_a_month()
    {
        await FetchAsync(Front);
        Store.DeleteUnused();
        Assert.Single(Store.FilesOf(Spec.Id));
        new StageStore([_folder.Path], new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(31))).DeleteUnused();
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void A_folder_that_cannot_be_written_is_passed_over()
    {
        var blocked = Path.Combine(_folder.Path, "file");
        File.WriteAllText(blocked, "");
        Assert.Equal(0, new StageStore([blocked], TimeProvider.System).RoomFor(Spec.Id));
        Assert.Equal(Store.Of(Front), new StageStore([blocked, _folder.Path], TimeProvider.System).Of(Front));
    }

    [Theory, InlineData(-1, 1), InlineData(100, 1), InlineData(long.MaxValue, 1), InlineData(0, 11), InlineData(0, int.MaxValue)]
    public async Task A_piece_outside_the_offer_is_refused(long offset, int length)
    {
        await using var link = Open();
        var call = new StageCall(link, link);
        await call.WriteJsonAsync(StageMessage.Begin, new FileOffer(Front, 100, 10, 1), default);
        await call.ReadAsync(default);
        await call.WriteAsync(StageMessage.Piece, new Piece(offset, length, Piece.HashOf([])).ToRecord(), default);
        Assert.Contains("does not fit", (await Assert.ThrowsAsync<IOException>(() => call.ReadAsync(default).AsTask())).Message);
    }

    [Theory, InlineData(1), InlineData(10), InlineData(1000)]
    public void The_window_fills_a_line_and_keeps_its_queue_short(int megabits)
    {
        var (time, answers) = (new FakeTimeProvider(), new Queue<DateTimeOffset>());
        var (window, chunk, free) = (new SendWindow(time), TimeSpan.FromMicroseconds(SendWindow.ChunkBytes * 8.0 / megabits), time.Start);
        for (var count = 0; count < 1000; count++)
        {
            for (; window.HasRoom; window.OnSent(SendWindow.ChunkBytes))
                answers.Enqueue((free = (free > time.GetUtcNow() ? free : time.GetUtcNow()) + chunk).AddMilliseconds(4));
            Assert.InRange((free - time.GetUtcNow()).TotalSeconds, 0, 2);
            time.SetUtcNow(answers.Dequeue());
            window.OnWritten();
        }
        Assert.InRange((time.GetUtcNow() - time.Start) / chunk, 1000, 1100);
    }

    public void Dispose() => _folder.Dispose();

    private MemoryLink Open() => MemoryLink.To((far, closed) => new StageReceiver(new(far, far), Store, (_, _) => { }, TimeProvider.System).RunAsync(closed));

    /// <returns>Bytes sent.</returns>
    private async Task<long> FetchAsync(StageOrder order, Func<long, StageMessage, bool>? damages = null)
    {
        await using var link = Open();
        var line = new Line(link, damages);
        await new StageSender(new(line, line), FileOf(order), _ => { }, TimeProvider.System).RunAsync(order, default).WaitAsync(Limit);
        AssertSound(order, Store.Of(order).Path);
        return line.Sent;
    }

    private sealed class Line(Stream link, Func<long, StageMessage, bool>? damages) : DuplexStream
    {
        public long Sent { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => link.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytes = buffer.ToArray();
            Sent += bytes.Length;
            if (damages?.Invoke(Sent, (StageMessage)bytes[0]) == true)
                bytes[^1] ^= 1;
            return link.WriteAsync(bytes, cancellationToken);
        }
    }
}
