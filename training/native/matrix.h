// Matrices of bfloat16 in blocks of 32 x 32, and their product.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <vector>
#ifdef __AMX_BF16__
#include <immintrin.h>
#include <sys/syscall.h>
#include <unistd.h>
#endif

constexpr int SIDE = 32;
using Short = uint16_t;
using Floats = float __attribute__((vector_size(64), aligned(4)));
constexpr int LANES = 16;

inline Short narrow(float value) { uint32_t bits; memcpy(&bits, &value, 4); return (bits + 0x8000) >> 16; }
inline float widen(Short value) { uint32_t bits = value << 16; float wide; memcpy(&wide, &bits, 4); return wide; }
inline Floats& lanes(float* first) { return *reinterpret_cast<Floats*>(first); }
inline const Floats& lanes(const float* first) { return *reinterpret_cast<const Floats*>(first); }

// Lanes that lie across two cache lines take twice as long to load.
template <class T>
struct Aligned {
    using value_type = T;
    T* allocate(size_t count) { return static_cast<T*>(operator new(count * sizeof(T), std::align_val_t(64))); }
    void deallocate(T* first, size_t) { operator delete(first, std::align_val_t(64)); }
};
using Buffer = std::vector<float, Aligned<float>>;

struct alignas(64) Block { Short at[SIDE][SIDE]; };
struct alignas(64) Pairs { uint32_t at[SIDE / 2][SIDE]; };  // Two rows share a word, as AMX wants its right factor.
struct alignas(64) Sums { float at[SIDE][SIDE]; };

template <class Cell>
struct Grid {
    int height = 0, width = 0;  // In blocks.
    std::vector<Cell> cells;

    void shape(int rows, int columns) { height = rows / SIDE, width = columns / SIDE; cells.resize(std::max(cells.size(), size_t(height) * width)); }
    Cell* operator[](int row) { return &cells[row * width]; }
    const Cell* operator[](int row) const { return &cells[row * width]; }
};

// The left factor of a product: a row for each token.
struct Left : Grid<Block> {
    Short* at(int row, int column) { return &(*this)[row / SIDE][column / SIDE].at[row % SIDE][column % SIDE]; }

    void put(int row, const float* values) {
        for (int column = 0; column < width; column++, values += SIDE)
            std::transform(values, values + SIDE, at(row, column * SIDE), narrow);
    }
    void put(int row, int column, const Sums& sums) { std::transform(sums.at[0], sums.at[0] + SIDE * SIDE, (*this)[row][column].at[0], narrow); }
};

// The right factor. It is kept column by column, the order in which a product reads it.
struct Right : Grid<Pairs> {
    template <class Get>
    void fill(int rows, int columns, Get get) {
        shape(columns, rows);
        for (int n = 0; n < columns; n += SIDE)
            for (int k = 0; k < rows; k += 2) {
                uint32_t* __restrict words = (*this)[n / SIDE][k / SIDE].at[k % SIDE / 2];
                for (int i = 0; i < SIDE; i++)
                    words[i] = narrow(get(k, n + i)) | uint32_t(narrow(get(k + 1, n + i))) << 16;
            }
    }
};

// One block of a product, summed piece by piece.
class Accumulator {
public:
#ifdef __AMX_BF16__
    // Linux lets a process use the tiles only after it has asked.
    static bool prepare() {
        constexpr int REQUEST_PERMISSION = 0x1023, TILE_DATA = 18;
        struct alignas(64) { uint8_t palette = 1, unused[15]{}; uint16_t bytes[16]{}; uint8_t rows[16]{}; } layout;
        std::fill_n(layout.bytes, 8, 64);
        std::fill_n(layout.rows, 8, 16);
        if (syscall(SYS_arch_prctl, REQUEST_PERMISSION, TILE_DATA))
            return false;
        asm volatile("ldtilecfg %0" : : "m"(layout));
        return true;
    }
    // The compiler does not know that tiles read and write memory.
    Accumulator() { asm volatile("" ::: "memory"); _tile_zero(0); _tile_zero(1); _tile_zero(2); _tile_zero(3); }
    void add(const Block& left, const Pairs& right) {
        _tile_stream_loadd(4, left.at[0], 64); _tile_loadd(6, right.at[0], 128); _tile_dpbf16ps(0, 4, 6);
        _tile_loadd(7, right.at[0] + 16, 128); _tile_dpbf16ps(1, 4, 7);
        _tile_stream_loadd(5, left.at[16], 64); _tile_dpbf16ps(2, 5, 6); _tile_dpbf16ps(3, 5, 7);
    }
    const Sums& sums() {
        _tile_stored(0, _sums.at[0], 128); _tile_stored(1, _sums.at[0] + 16, 128); _tile_stored(2, _sums.at[16], 128); _tile_stored(3, _sums.at[16] + 16, 128);
        asm volatile("" : : "r"(&_sums) : "memory");
        return _sums;
    }
#else
    static bool prepare() { return true; }
    Accumulator() : _sums{} {}
    void add(const Block& left, const Pairs& right) {
        Sums a, b;
        std::transform(left.at[0], left.at[0] + SIDE * SIDE, a.at[0], widen);
        for (int k = 0; k < SIDE; k++)
            for (int n = 0; n < SIDE; n++)
                b.at[k][n] = widen(right.at[k / 2][n] >> k % 2 * 16);
        // Two rows at a time fill the registers of AVX2.
        for (int m = 0; m < SIDE; m += 2) {
            float rows[2][SIDE];
            memcpy(rows, _sums.at[m], sizeof rows);
            for (int k = 0; k < SIDE; k++)
#pragma omp simd
                for (int n = 0; n < SIDE; n++)
                    rows[0][n] += a.at[m][k] * b.at[k][n], rows[1][n] += a.at[m + 1][k] * b.at[k][n];
            memcpy(_sums.at[m], rows, sizeof rows);
        }
    }
    const Sums& sums() { return _sums; }
#endif

private:
    Sums _sums;
};

// Calls done(row, column, sums) for each block of left * right + thin_left * thin_right. The thin pair is one block deep, or null.
template <class Done>
void multiply(const Left& left, const Right& right, const Left* thin_left, const Right* thin_right, Done done) {
    // So many rows stay in the second cache while the weights pass by.
    constexpr int CACHED_BLOCKS = 400;
    int passes = (left.height * left.width + CACHED_BLOCKS - 1) / CACHED_BLOCKS, band = (left.height + passes - 1) / passes;
    for (int top = 0; top < left.height; top += band)
        for (int n = 0, bottom = std::min(top + band, left.height), lines = (SIDE + bottom - top - 1) / (bottom - top); n < right.height; n++) {
            // The weights come from main memory. Fetching the next column early makes the product several times faster.
            auto next = reinterpret_cast<const char*>(right[std::min(n + 1, right.height - 1)]), end = next + right.width * sizeof(Pairs);
            for (int m = top; m < bottom; m++) {
                Accumulator block;
                for (int k = 0; k < left.width; k++) {
                    for (int line = 0; line < lines && next < end; line++, next += 64)
                        __builtin_prefetch(next, 0, 2);
                    block.add(left[m][k], right[n][k]);
                }
                if (thin_left)
                    block.add((*thin_left)[m][0], (*thin_right)[n][0]);
                done(m, n, block.sums());
            }
        }
}

// For multiply: the product goes into plain rows of floats, or is added to them.
template <bool ADDS>
auto into(float* rows, int columns) {
    return [=](int m, int n, const Sums& sums) {
        for (int i = 0; i < SIDE; i++)
            for (int j = 0; j < SIDE; j += LANES) {
                float* target = rows + (m * SIDE + i) * columns + n * SIDE + j;
                lanes(target) = ADDS ? lanes(target) + lanes(sums.at[i] + j) : lanes(sums.at[i] + j);
            }
    };
}
